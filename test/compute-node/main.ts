import { setMaxListeners } from 'node:events';
import { type BootOrder, boot } from './boot';
import { Card } from './card';
import { type Probe, probe } from './probe';

// The process that is the compute nodes, in a network namespace of its own: see index.ts.

export type Request = { readonly boot: BootOrder } | { readonly probe: Probe };

let card: Promise<Card> | undefined;

setMaxListeners(0);
process.on('disconnect', () => process.exit());
process.on('message', async ({ id, request }: { readonly id: number; readonly request: Request }) => {
  // The first request comes when the card is there.
  card ??= Card.up();
  const answer = await ('boot' in request ? boot(await card, request.boot) : probe(await card, request.probe));
  process.send?.({ id, answer });
});
process.send?.({ id: 0 });
