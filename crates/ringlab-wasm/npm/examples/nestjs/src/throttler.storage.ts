import type { ThrottlerStorage } from '@nestjs/throttler';
import type { Client } from 'ringlab/client';

/** Counts requests in fixed windows, which all instances of the application share. A block ends with its window. */
export class RinglabThrottlerStorage implements ThrottlerStorage {
  constructor(private readonly db: Client) {}

  async increment(key: string, windowMs: number, limit: number): ReturnType<ThrottlerStorage['increment']> {
    const { value, expiresAt = 0 } = await this.db.increment(`limit:${key}`, { ttl: Math.ceil(windowMs / 1000), withExpiry: true });
    const seconds = Math.max(Math.ceil((expiresAt - Date.now()) / 1000), 1);
    return { totalHits: value, timeToExpire: seconds, isBlocked: value > limit, timeToBlockExpire: seconds };
  }
}
