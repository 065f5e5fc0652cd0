import { Inject, Injectable } from '@nestjs/common';
import type { Client } from 'ringlab/client';

import { STORE } from './store.module.js';

/** The injection token of the function that creates session tokens. A simulation replaces it with a seeded one. */
export const NEW_TOKEN = Symbol('new token');
/** How long a session lasts without a request. */
export const IDLE_SECONDS = 1800;

export interface Session {
  user: string;
}

/** A session is written once. Writing it again could undo a logout, so keep data that changes under other keys. */
@Injectable()
export class SessionsService {
  constructor(
    @Inject(STORE) private readonly db: Client,
    @Inject(NEW_TOKEN) private readonly newToken: () => string,
  ) {}

  async logIn(user: string): Promise<string> {
    const token = this.newToken();
    await this.db.put(`session:${token}`, { user } satisfies Session, { ttl: IDLE_SECONDS });
    return token;
  }

  /** Finds a session, and renews it. */
  async resume(token: string): Promise<Session | undefined> {
    const entry = await this.db.get(`session:${token}`);
    const isLive = entry && await this.db.touch(`session:${token}`, { ttl: IDLE_SECONDS });
    return isLive ? entry.json<Session>() : undefined;
  }

  async logOut(token: string): Promise<void> {
    await this.db.delete(`session:${token}`);
  }
}
