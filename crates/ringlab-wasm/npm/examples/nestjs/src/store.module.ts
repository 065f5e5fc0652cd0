import { Global, Inject, Module, type OnApplicationShutdown } from '@nestjs/common';
import { type Client, connect } from 'ringlab/client';

/** The injection token of the store's `Client`. */
export const STORE = Symbol('store');

@Global()
@Module({
  providers: [{
    provide: STORE,
    useFactory: () => connect(process.env.RINGLAB_URL ?? 'http://127.0.0.1:3000', { token: process.env.RINGLAB_TOKEN }),
  }],
  exports: [STORE],
})
export class StoreModule implements OnApplicationShutdown {
  constructor(@Inject(STORE) private readonly db: Client) {}

  async onApplicationShutdown(): Promise<void> {
    await this.db.close();
  }
}
