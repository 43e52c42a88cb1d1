import { type Defect, inCib, storage } from './edits';

export const dataDefects: readonly Defect[] = [
  {
    id: 'storage-at-boot',
    state: 'problem',
    evidence: /^\/etc\/fstab mounts .* at boot: \/dev\/sdb \/mnt xfs defaults$/,
    look: () => ({
      competingMounts: { known: [{ file: '/etc/fstab', line: '/dev/sdb /mnt xfs defaults', isDisk: true }] },
    }),
  },
  {
    id: 'storage-at-boot',
    state: 'warning',
    evidence: /\/\/nas\/xcat \/shared cifs password=\*\*\*$/,
    look: () => ({
      competingMounts: {
        known: [{ file: '/etc/fstab', line: '//nas/xcat /shared cifs password=hunter2', isDisk: false }],
      },
    }),
  },
  { id: 'data-set', state: 'problem', evidence: /set-2/, look: () => ({ localSet: 'set-2' }) },
  {
    id: 'data-set',
    state: 'problem',
    evidence: /this node belongs to none, and the group may run on it/,
    on: 'passive',
    look: () => ({ role: 'plain', localSet: undefined }),
  },
  {
    id: 'data-set',
    state: 'problem',
    evidence: /no data set/,
    look: storage({ manifest: undefined, records: [] }),
    also: ['group-nodes'],
  },
  {
    id: 'data-set',
    state: 'problem',
    evidence: /copied the data set of this node/,
    look: (good) => ({ ...storage({ manifest: undefined, records: [] })(good), copiedBack: { known: 'set-1' } }),
    also: ['group-nodes'],
  },
  {
    id: 'data-set',
    state: 'problem',
    evidence: /\/tftpboot/,
    look: storage({ manifest: { set: 'set-1', database: 'sqlite', paths: ['/install', '/etc/xcat', '/root/.xcat'] } }),
  },
  {
    id: 'data-retired',
    state: 'warning',
    evidence: /^mn2 still has its old content of \/srv\/a and \/srv\/b$/,
    edits: inCib(
      '</crm_config>',
      '<cluster_property_set id="xcatha-retired"><nvpair id="r1" name="xcatha-retired-mn2" value="/srv/a,/srv/b"/><nvpair id="r2" name="xcatha-retired-gone" value="/srv/a"/></cluster_property_set></crm_config>',
    ),
  },
  {
    id: 'data-attached',
    state: 'problem',
    evidence: /\/install is this node's own/,
    look: ({ paths }) => ({
      paths: {
        known: ('known' in paths ? paths.known : []).map((one) => ({
          ...one,
          state: one.path === '/install' ? 'detached' : one.state,
        })),
      },
    }),
  },
  {
    id: 'data-attached',
    state: 'problem',
    evidence: /\/etc\/xcat/,
    on: 'passive',
    look: ({ paths }) => ({
      paths: {
        known: ('known' in paths ? paths.known : []).map((one) => ({
          ...one,
          state: one.path === '/etc/xcat' ? 'attached' : one.state,
        })),
      },
    }),
  },
  {
    id: 'data-attached',
    state: 'problem',
    evidence: /\/install/,
    on: 'passive',
    look: ({ paths }) => ({
      role: 'plain',
      localSet: undefined,
      paths: { known: ('known' in paths ? paths.known : []).map((one) => ({ ...one, state: 'attached' as const })) },
    }),
    also: ['data-set'],
  },
  {
    id: 'data-newer',
    state: 'warning',
    evidence: /\/install\.xcatha-newer: replaced a link to the shared data/,
    look: ({ paths }) => ({
      paths: {
        known: ('known' in paths ? paths.known : []).map((one) => ({
          ...one,
          newer: one.path === '/install' ? ['/install.xcatha-newer'] : [],
        })),
      },
    }),
  },
  {
    id: 'data-newer',
    state: 'warning',
    evidence: /during the set-up, and not in the shared data: \/install\/late/,
    look: ({ paths }) => ({
      paths: {
        known: ('known' in paths ? paths.known : []).map((one) => ({ ...one, uncollected: `${one.path}/late` })),
      },
    }),
  },
  {
    id: 'data-mounts',
    state: 'warning',
    evidence: /\/install\/rootimg\/dev \(devtmpfs\)/,
    look: ({ paths }) => ({
      paths: {
        known: ('known' in paths ? paths.known : []).map((one) => ({
          ...one,
          mounts: one.path === '/install' ? ['/install/rootimg/dev (devtmpfs)'] : [],
          mountPoints: one.path === '/install' ? ['/install/rootimg/dev'] : [],
        })),
      },
    }),
  },
  {
    id: 'data-covered',
    state: 'warning',
    evidence: /hides what it has mounted at \/install\/post\/media/,
    look: () => ({ coveredMounts: { known: ['/install/post/media'] } }),
  },
  {
    id: 'data-holders',
    state: 'warning',
    evidence: /a move may end sleep \(700\)/,
    look: () => ({ diskHolders: { known: ['sleep (700)'] } }),
  },
  {
    id: 'data-attachable',
    state: 'problem',
    evidence: /both there/,
    on: 'passive',
    look: ({ paths }) => ({
      paths: { known: ('known' in paths ? paths.known : []).map((one) => ({ ...one, obstacle: 'both there' })) },
    }),
  },
  {
    id: 'data-outside',
    state: 'warning',
    evidence: /the site table leads to \/data\/install/,
    look: () => ({ outside: { known: [{ namedBy: 'the site table', path: '/data/install', isRemote: false }] } }),
  },
  {
    id: 'data-missing',
    state: 'warning',
    evidence: /cannot boot the image gpu, because packimage has not finished/,
    look: () => ({ unfinishedImages: { known: [{ name: 'gpu', path: '/install/gpu/rootimg.cpio.gz' }] } }),
  },
  {
    id: 'data-missing',
    state: 'warning',
    evidence: /\/install\/gpu\/\.packimage-publish, which blocks packimage of gpu/,
    look: () => ({
      abandonedMarkers: {
        known: [{ image: 'gpu', kind: 'lock', path: '/install/gpu/.packimage-publish', modified: 1000, renamed: [] }],
      },
    }),
  },
  {
    id: 'data-missing',
    state: 'warning',
    evidence: /\/root\/gpu\.tmpl \(linuximage\.template of gpu\)/,
    look: () => ({
      missingFiles: { known: [{ path: '/root/gpu.tmpl', namedBy: 'linuximage.template of gpu', count: 1 }] },
    }),
  },
];
