import { backups, tablesOf } from '../cluster/support/backup-steps';
import type { Site } from '../cluster/support/site';
import { statusOn } from '../cluster/support/status-text';
import { waitUntil } from '../lab/processes';
import { limit, saved } from './ground';
import { SecondNode } from './second-node';

const savedShared = `${saved}-shared`;

/** The second node of a pair that is set up, whose group is stopped and whose storage is empty. It restores a backup. */
export class RestoringNode extends SecondNode {
  override readonly undoCommand = ['xcatha-setup', 'rollback', '--yes'];
  #tables = '';

  constructor(site: Site) {
    super(site, ['/var/lib/xcatha']);
  }

  override async command(): Promise<readonly string[]> {
    return ['xcatha-setup', 'restore', backups, '--yes'];
  }

  override async save(): Promise<void> {
    const { site, node } = this;
    const active = await site.waitActive('mn1');
    const copy = '/shared/xcat-backups';
    this.#tables = (await tablesOf(site, active)).join('\n');
    await active.run(['xcatha-setup', 'backup', backups], limit);
    await active.run(['cp', '-aT', backups, copy]);
    await node.run(['mv', '-T', copy, backups]);
    await node.run(['crm', '--wait', 'resource', 'stop', 'g-xcat'], limit);
    await this.damage();
    await super.save();
    await node.run(['rsync', '-aHAX', `${site.directory}/`, savedShared], limit);
  }

  /** What has happened to the storage since the backup. */
  protected async damage(): Promise<void> {
    await this.node.run(['find', this.site.directory, '-mindepth', '1', '-delete']);
  }

  protected listData(): Promise<string> {
    return this.node.run(['ls', this.site.directory]);
  }

  /** In order, as an administrator would: agents that find their data gone would have to be fenced. */
  protected override beforeReset(): string[] {
    return ['crm --wait resource stop g-xcat'];
  }

  protected override sharedBack(directory: string): string {
    return `rsync -aHAX --delete ${savedShared}/ ${directory}`;
  }

  /** A cleanup leaves its time in the configuration, and an option that is deleted leaves its empty set. */
  override async snapshot(): Promise<string> {
    const data = await this.listData();
    const own = (await super.snapshot()).split('\n').filter((line) => !/last-lrm-refresh|meta_attributes/.test(line));
    return [...own, data].join('\n');
  }

  /** A run that was killed at its very end leaves the start to the administrator. */
  override async settle(): Promise<void> {
    await this.node.run(['crm_resource', '--resource', 'g-xcat', '--meta', '--delete-parameter', 'target-role']);
    await super.settle();
    const tables = await tablesOf(this.site, this.site.lab.node('mn1'));
    if (tables.join('\n') !== this.#tables) throw new Error('the tables are not those of the backup');
  }

  async isComplete(): Promise<boolean> {
    const journal = JSON.parse(await this.node.readFile('/var/lib/xcatha/journal.json'));
    return journal.state === 'complete' && (await this.#isDataFinished());
  }

  /** The cluster probes again too, and so finds what the killed run has left attached. */
  async tryToStart(): Promise<string[]> {
    if (await this.#isDataFinished()) return [];
    const { node, site } = this;
    const complaints: string[] = [];
    for (const one of site.lab.nodes) {
      const { stdout } = await statusOn(one, limit.timeoutMs);
      if (/resource start/.test(stdout) || !/xcatha-setup rollback/.test(stdout))
        complaints.push(`status on ${one.name}: ${stdout}`);
    }
    await node.run(['sh', '-ec', 'crm resource start g-xcat; crm_resource --refresh --resource g-xcat'], limit);
    const isStarted = (text: string) => /xcat-(db|services|network)\s.*Started/.test(text);
    const isRefused = (text: string) => /xcat-shareddata.start.* on mn2 .*\[no-manifest\]/.test(text);
    let last = '';
    const isSettled = async () => {
      last = await node.run(['crm_mon', '-1rf']);
      return isStarted(last) || isRefused(last);
    };
    await waitUntil(isSettled, limit.timeoutMs, 'this node has tried to start the group');
    return isRefused(last) ? complaints : [...complaints, `the cluster runs the unfinished data set: ${last}`];
  }

  async #isDataFinished(): Promise<boolean> {
    const { code, stdout } = await this.node.exec(['cat', `${this.site.directory}/.xcatha/manifest.json`]);
    return code === 0 && !stdout.includes('unfinishedOn');
  }
}
