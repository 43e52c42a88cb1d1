// How much longer things take in this process's labs than in containers. Every time limit and polling interval of the lab is scaled here.

let slowness = 1;

/** From now on, allow for guests: starting a process there takes many times as long as in a container. */
export function slowDownForGuests(): void {
  slowness = 5;
}

/** A time that suits containers, scaled for the nodes in use. */
export function paced(ms: number): number {
  return ms * slowness;
}
