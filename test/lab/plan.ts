import type { ProfileName } from './profiles';
import type { XcatAddress } from './xcat';

/** What only a lab of guests can have. */
export interface KernelOptions {
  /** Names of further guests, without xCAT, xcatha or corosync. Their addresses follow the nodes'. */
  readonly others?: readonly string[];
  /** Gives each guest a blank disk of this size, and loads the DRBD module at boot. */
  readonly dataDiskMb?: number;
  /** Whether sbd runs, with a disk and softdog. The cluster gets no fencing device for it. */
  readonly sbd?: boolean;
  /** A tree with an SELinux policy (guest/selinux.ts), which the guests enforce instead of AppArmor's. For the profile rhel9. */
  readonly selinux?: string;
}

/** The options of a lab. */
export interface LabOptions {
  /** Small letters, digits and "-"; unique on the machine. */
  readonly name: string;
  /** The node names, mn1 and mn2 by default. */
  readonly nodes?: readonly string[];
  /** The distribution, debian12 by default. */
  readonly profile?: ProfileName;
  /** Cached changes to the profile's image, such as another version of a database server. The first is on top. */
  readonly layers?: readonly string[];
  /** Makes the nodes User-Mode Linux guests with kernels of their own, instead of containers. For debian12, or rhel9 with SELinux. */
  readonly kernel?: KernelOptions;
  /** A file tree with an xCAT, laid over each node's root; the nodes then have it configured. */
  readonly xcatTree?: string;
  /** The address under which xCAT is installed, by default each node's own. */
  readonly xcatAddress?: XcatAddress;
  /** A file tree with xcatha, as `make install DESTDIR=…` makes it, laid over each node's root. */
  readonly xcathaTree?: string;
  /** A directory that copyDisks() of another lab has filled: the nodes boot with these disks. */
  readonly disks?: string;
  /** Whether corosync and Pacemaker run. True by default. */
  readonly cluster?: boolean;
  /** Whether corosync has a separate network, so that it and the LAN can fail independently. False by default. */
  readonly clusterNetwork?: boolean;
  /** Whether the nodes and the client outside have eth1 in 10.89.0.0/24. False by default. */
  readonly secondNetwork?: boolean;
  /** Whether the cluster has the lab's fencing devices. True by default. Their agent, fence_lab, is always installed. */
  readonly fencing?: boolean;
  /** Whether a fenced node is powered on again at once. By default it stays off until a test boots it. */
  readonly powerOnAfterFencing?: boolean;
  /**
   * Whether the lab outlives this process. By default it is taken down when the process is interrupted or, after a kill, at the latest when
   * the next lab starts.
   */
  readonly keep?: boolean;
  /** Receives a line for each step. */
  readonly log?: (line: string) => void;
}

/** LabOptions with all defaults applied, and an abort signal. */
export interface Plan {
  readonly name: string;
  readonly nodes: readonly string[];
  readonly profile: ProfileName;
  readonly layers: readonly string[];
  readonly kernel: KernelOptions | undefined;
  readonly xcatTree: string | undefined;
  readonly xcatAddress: XcatAddress;
  readonly xcathaTree: string | undefined;
  readonly disks: string | undefined;
  readonly cluster: boolean;
  readonly clusterNetwork: boolean;
  readonly secondNetwork: boolean;
  readonly fencing: boolean;
  readonly powerOnAfterFencing: boolean;
  readonly log: (line: string) => void;
  readonly signal: AbortSignal;
}

/** Applies the defaults. */
export function planOf(options: LabOptions, signal: AbortSignal): Plan {
  const { kernel, profile = 'debian12' } = options;
  if (kernel && profile !== (kernel.selinux ? 'rhel9' : 'debian12'))
    throw new Error('guests run debian12, or rhel9 with the policy that LAB_SELINUX names');
  return {
    name: options.name,
    nodes: options.nodes ?? ['mn1', 'mn2'],
    profile,
    layers: options.layers ?? [],
    kernel,
    xcatTree: options.xcatTree,
    xcatAddress: options.xcatAddress ?? 'own',
    xcathaTree: options.xcathaTree,
    disks: options.disks,
    cluster: options.cluster ?? true,
    clusterNetwork: options.clusterNetwork ?? false,
    secondNetwork: options.secondNetwork ?? false,
    fencing: options.fencing ?? true,
    powerOnAfterFencing: options.powerOnAfterFencing ?? false,
    log: options.log ?? (() => undefined),
    signal,
  };
}
