import { randomUUID } from 'node:crypto';

import { Module } from '@nestjs/common';
import { APP_GUARD } from '@nestjs/core';
import { ThrottlerGuard, ThrottlerModule } from '@nestjs/throttler';
import type { Client } from 'ringlab/client';

import { SessionController } from './session.controller.js';
import { NEW_TOKEN, SessionsService } from './sessions.service.js';
import { STORE, StoreModule } from './store.module.js';
import { RinglabThrottlerStorage } from './throttler.storage.js';

/** The requests that one address may make to one route in `ttl` milliseconds. */
export const THROTTLE = { limit: 10, ttl: 60_000 };

@Module({
  imports: [
    StoreModule,
    ThrottlerModule.forRootAsync({
      imports: [],
      inject: [STORE],
      useFactory: (db: Client) => ({ throttlers: [THROTTLE], storage: new RinglabThrottlerStorage(db) }),
    }),
  ],
  controllers: [SessionController],
  providers: [
    SessionsService,
    { provide: NEW_TOKEN, useValue: randomUUID },
    { provide: APP_GUARD, useClass: ThrottlerGuard },
  ],
})
export class AppModule {}
