import { SanDisk } from '../cluster/support/san-disk';
import { limit } from './ground';
import { RestoringNode } from './restoring-node';

/** The calls of the steps that `restore --replace` and `restore --device` add to a restore. */
export const replacingCalls = /before-restore|crm_resource --(resource|cleanup)|cibadmin --(modify|patch|delete)/;

/** It restores with --replace. A file that is newer than the backup shows where the old data is. */
export class ReplacingNode extends RestoringNode {
  override async command(): Promise<readonly string[]> {
    return [...(await super.command()), '--replace'];
  }

  protected override async damage(): Promise<void> {
    await this.node.writeFile(`${this.site.directory}/etc/xcat/newer`, '');
  }

  /** A rollback leaves rolled-back.TIME, and a run that is repeated after its end sets the data aside again. */
  protected override async listData(): Promise<string> {
    const list =
      'cd "$1"; { ls -A; find . -name newer; } | sed "/^rolled-back/d; s/restore\\.[0-9TZ]*/restore/" | sort -u';
    return this.node.run(['sh', '-c', list, 'sh', this.site.directory]);
  }

  override async isComplete(): Promise<boolean> {
    const { code } = await this.node.exec(['test', '-e', `${this.site.directory}/etc/xcat/newer`]);
    return code !== 0 && super.isComplete();
  }
}

/** It restores onto another disk, while the pair's own is stopped. */
export class NewDiskNode extends RestoringNode {
  static readonly path = '/dev/new';
  static readonly choices = {
    directory: '/srv/xcat',
    words: ['--device', SanDisk.path, '--fstype', 'ext4', '--serve-at-once'],
  };

  readonly laterSetup = ['xcatha-setup'];

  override async command(): Promise<readonly string[]> {
    return [...(await super.command()), '--device', NewDiskNode.path];
  }

  protected override async damage(): Promise<void> {
    await this.node.run(['crm', '--wait', 'resource', 'stop', 'xcat-disk'], limit);
  }

  /** The management node starts where the restore has held the disk, and does not fail back. */
  override async settle(): Promise<void> {
    if ((await this.site.waitActive()).name !== 'mn1') await this.site.move('mn1');
    await super.settle();
  }

  protected override beforeReset(): string[] {
    return [...super.beforeReset(), 'crm --wait resource stop xcat-disk'];
  }

  /** The reset has made the node forget that its guard has set the new disk read-only. */
  protected override sharedBack(): string {
    return `mkfs.ext4 -qF /shared/new; blockdev --setrw ${NewDiskNode.path}`;
  }

  /** The guard follows the cluster's configuration by itself, at no fixed moment. */
  override async snapshot(): Promise<string> {
    return (await super.snapshot()).replaceAll(/^.*xcatha[.-]disk.*\n/gm, '');
  }

  override async isComplete(): Promise<boolean> {
    const { state } = JSON.parse(await this.node.readFile('/var/lib/xcatha/journal.json'));
    const device = await this.node.run(['crm_resource', '--resource', 'fs-xcat', '--get-parameter', 'device']);
    return state === 'complete' && device.trim() === NewDiskNode.path;
  }
}
