// The types of `ringlab/testing`. Its clients are those of `ringlab/client`.

import type { Client } from 'ringlab/client';
import { type Fault, SimulationError, simulate } from 'ringlab/testing';

export async function failingSeed(faults: Fault[]): Promise<number | undefined> {
  // @ts-expect-error: there is no such fault.
  await simulate(() => {}, { faults: ['fire'] });
  try {
    await simulate(async ({ connect, sleep, heal, cut, addNode, spawn, crashClient }) => {
      const db: Client = connect({ name: 'phone', retries: 0 });
      await Promise.all([db.put('key', 'value'), sleep(10)]);
      cut('node-1', addNode());
      const task = spawn(db, async (own) => (await own.get('key'))?.text());
      crashClient('phone');
      const { value }: { value?: string | undefined } = await task;
      void value;
      await heal();
    }, { faults, settings: { r: 1 } });
    return undefined;
  } catch (error) {
    return error instanceof SimulationError ? error.seed : undefined;
  }
}
