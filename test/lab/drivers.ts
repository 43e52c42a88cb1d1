import { containerDriver } from './container';
import type { Driver } from './driver';
import { guestDriver } from './guest/driver';
import { guestOf } from './guest/hardware';
import type { InstanceRecord } from './instance';
import { nodeMachine } from './machines';

/** The driver of a node, of whichever kind the lab's nodes are. */
export function driverOf(lab: InstanceRecord, node: string): Driver {
  return lab.kernel ? guestDriver(guestOf(lab, node)) : containerDriver(nodeMachine(lab, node));
}
