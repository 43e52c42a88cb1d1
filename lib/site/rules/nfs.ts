import { isNfs } from '../../host/storage/mounts';
import { NotApplicable, valueIfKnown, valueOrSkip } from '../fact';
import { listText, mergeFindings, ok, warning } from '../finding';
import { check, isActive, settingsOrSkip } from '../site';

/** Checks for whatever would disrupt NFS clients in a failover. docs/guide/nfs.md explains each warning. */
export const nfsCheck = check('exports-failover', 'NFS clients keep their mounts and locks at a failover', (facts) => {
  const { attach } = settingsOrSkip(facts);
  const nfs = valueOrSkip(facts.nfs);
  if (!nfs) throw new NotApplicable('no path of the shared data is exported');
  if (valueIfKnown(facts.roleServices)?.running.some(({ name }) => name === 'nfs') === false)
    throw new NotApplicable('the cluster does not run the NFS server');
  const { shared, own, missing, isTracked } = nfs;
  const active = isActive(facts);
  return mergeFindings(
    ok(active ? listText(shared) : 'the active node has the exports'),
    !active &&
      shared.length > 0 &&
      warning(
        `this passive node's exports name ${listText(shared)}, and its next start replaces those lines`,
        'change them on the active node, and run the set-up here again',
      ),
    active &&
      !isTracked &&
      warning('without xcatha-clients.service, clients lose their locks at a power cut', 'unmask and start it'),
    missing.includes('nft') && warning('without nft, clients get errors during a failover', 'install nftables'),
    missing.includes('nfsdcld') &&
      warning('without nfsdcld, NFSv4 clients lose their locks', 'install or unmask nfsdcld.service'),
    isNfs(valueIfKnown(facts.storage)?.type) &&
      warning(
        'the shared directory is itself on NFS, and Linux keeps no locks on what it exports again',
        'let clients mount from that NFS server directly',
      ),
    attach === 'symlink' &&
      warning(
        'with attach=symlink, NFSv4 clients cannot mount the paths under their usual names',
        'use attach=bind, or mount with vers=3',
      ),
    own.length > 0 &&
      warning(
        `this host also exports ${listText(own)}: an NFSv4.1 or 4.2 client that mounts both the host's own and a virtual address loses one of the mounts at a failover`,
        'mount the two with different NFS versions, or share those paths too (--share)',
      ),
  );
});
