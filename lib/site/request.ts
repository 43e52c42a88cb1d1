import type { AttachMode } from '../host/storage/attachment';
import type { DatabaseEngine } from '../xcat/layout';

/** The options of a set-up that rules judge, and that other commands read from its journal. */
export interface Request {
  readonly directory: string;
  readonly nic: string;
  readonly ip: string;
  readonly database: DatabaseEngine;
  readonly fencing: boolean;
  readonly hostname?: string;
  readonly netmask?: string;
  readonly extraVips?: readonly string[];
  readonly attach?: AttachMode;
  readonly after?: string;
  readonly drbd?: string;
  readonly device?: string;
  readonly fstype?: string;
  readonly mountOptions?: string;
  readonly nodes?: string[];
  readonly prefer?: string;
  readonly ping?: string[];
  readonly shares?: readonly string[];
  /** Set while a restore is unfinished. */
  readonly restore?: { readonly path: string };
}
