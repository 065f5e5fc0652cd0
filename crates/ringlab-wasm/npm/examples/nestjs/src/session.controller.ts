import {
  BadRequestException, Body, type CanActivate, Controller, Delete, type ExecutionContext, Get, HttpCode, Inject, Injectable, Post, Req,
  UnauthorizedException, UseGuards,
} from '@nestjs/common';

import { type Session, SessionsService } from './sessions.service.js';

interface SessionRequest {
  headers: { authorization?: string };
  session?: Session;
}

function tokenOf({ headers }: SessionRequest): string {
  const token = /^Bearer ([\w.-]{1,100})$/.exec(headers.authorization ?? '')?.[1];
  if (token === undefined) throw new UnauthorizedException();
  return token;
}

@Injectable()
export class SessionGuard implements CanActivate {
  constructor(@Inject(SessionsService) private readonly sessions: SessionsService) {}

  async canActivate(context: ExecutionContext): Promise<boolean> {
    const request = context.switchToHttp().getRequest<SessionRequest>();
    request.session = await this.sessions.resume(tokenOf(request));
    if (!request.session) throw new UnauthorizedException();
    return true;
  }
}

@Controller('session')
export class SessionController {
  constructor(@Inject(SessionsService) private readonly sessions: SessionsService) {}

  @Post()
  async logIn(@Body('user') user: unknown): Promise<{ token: string }> {
    if (typeof user !== 'string' || user === '') throw new BadRequestException('user must be a name');
    return { token: await this.sessions.logIn(user) };
  }

  @Get()
  @UseGuards(SessionGuard)
  show(@Req() request: SessionRequest): Session | undefined {
    return request.session;
  }

  /** It has no guard, so that a logout that failed can be repeated. */
  @Delete()
  @HttpCode(204)
  logOut(@Req() request: SessionRequest): Promise<void> {
    return this.sessions.logOut(tokenOf(request));
  }
}
