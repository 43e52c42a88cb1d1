import { rmSync } from 'node:fs';
import { readLocalFile } from '../../host/files/local-file';
import { packageDatabases } from '../../host/packages';
import { readMounts } from '../../host/storage/mounts';
import { errorText } from '../../ocf/failure';
import { asWarning } from '../../ocf/log';
import { type SettledAccounts, settleAccounts } from './accounts/settle';
import { summarizeSaved } from './accounts/summary';
import { nextVersions } from './accounts/versions';
import { Arrival } from './arrival';
import { isBesideCredentials } from './credentials';
import { LocalFiles, versionOf } from './file-state';
import { accountMemoryOf, type HostRecord, readHostRecord, rememberAccounts, writeHostRecord } from './host-record';
import { accountFiles, isInXcat, isSoftwarePath, movesAccounts, ownFileReader, withHostFilesLock } from './own-files';
import {
  type Choice,
  choiceFile,
  type LastRun,
  readLastRun,
  readReport,
  type SavedListing,
  type Unsettled,
  writeLastRun,
  writeReport,
} from './report';
import type { SettleRequest } from './request';
import { absent, decide, mayBeTaken, type OwnFile } from './rule';
import { type OwnState, Saving } from './save';
import { type Survey, surveyPaths, type UsedPath } from './scan';
import { type Index, Store } from './store';
import { searchedPlaces, strayEntries } from './strays';
import { migrateSynclistCopies } from './synclist-copies';
import { accountProblems, fileProblem, matters } from './unsettled';

// The files and accounts that xCAT reads outside the shared paths move with the management node (docs/design.md, section 2). One run
// merges the accounts, installs the files that this host may take, and then saves those that it has changed.

/** A tool that holds the lock of the account files must not use up the time for the other files. */
const accountsMs = 5000;

/** Works on the shared directory, which this node must own. @throws Error; system errors. The next run repeats what is left. */
export function settleHostFiles(request: SettleRequest): Promise<void> {
  return withHostFilesLock(request.deadline, async () => {
    const store = new Store(request.directory);
    await migrateSynclistCopies(store, request);
    const run = new Run(store, request, await surveyHost(store, request));
    if (request.occasion === 'put-back' || request.occasion === 'accept') return run.concludeTest();
    await run.mergeAccounts();
    await run.installFiles();
    if (request.occasion === 'save') await run.save();
  });
}

function surveyHost({ index }: Store, { used, exclusions, deadline }: SettleRequest): Promise<Survey> {
  return surveyPaths(Object.keys(index.files), used?.paths ?? [], exclusions, deadline);
}

class Run {
  /** Undefined unless this host was the last active node, since its boot. Its differences are then the administrator's edits. */
  private readonly lastRun: LastRun | undefined;
  private readonly record: HostRecord;
  private readonly arrival: Arrival;
  private readonly choices: Readonly<Record<Choice, readonly string[]>>;
  private readonly mountPoints = readMounts().map(({ mountPoint }) => mountPoint);
  private readonly unsettled = new Map<string, Unsettled>();
  private accounts: SettledAccounts | undefined;
  private takenOverAt: number | undefined;
  /** Undefined after an installation, which outdates it. */
  private own: Pick<OwnState, 'files' | 'ownFile'> | undefined;

  constructor(
    private readonly store: Store,
    private readonly request: SettleRequest,
    private survey: Survey,
  ) {
    const lastRun = readLastRun();
    this.lastRun = lastRun?.revision === store.index.revision ? lastRun : undefined;
    this.record = readHostRecord(store.index.origin);
    // After a reboot, this host may still be the last one that was active.
    const followsOther = store.index.searched?.length !== 0 && this.record.revision !== store.index.revision;
    this.takenOverAt = this.lastRun || !followsOther ? this.lastRun?.takenOverAt : Date.now();
    this.arrival = new Arrival(store, this.record, request);
    this.choices = { keep: this.takeChoices('keep'), take: this.takeChoices('take') };
  }

  /** First, because the files' owners go by name. */
  async mergeAccounts(): Promise<void> {
    const { exclusions, log, deadline } = this.request;
    if (!movesAccounts(exclusions.isIgnored)) return;
    const { index } = this.store;
    const { replaced } = this.arrival;
    try {
      this.accounts = await settleAccounts({
        saved: this.lastRun?.unsavedAccounts ?? index.accounts,
        memory: accountMemoryOf(this.record),
        isContinuing: this.lastRun?.areAccountsSettled === true,
        keepOwn: this.choices.keep,
        takeSaved: this.choices.take,
        isIgnored: exclusions.isIgnored,
        keep: (path) => replaced.keepAccountFile(path, log.info),
        skipped: exclusions.skipped,
        log: log.info,
        deadline: deadline.within(accountsMs),
      });
      if (this.accounts.saved === index.accounts) rememberAccounts(this.record, this.accounts.memory);
    } catch (error) {
      const name = '/etc/passwd';
      const what = this.lastRun?.areAccountsSettled ? 'saved' : "merged with the management node's accounts";
      const isStale = !this.lastRun?.areAccountsSettled && this.distributed().length > 0;
      const reason = `could not be ${what}, so access that is revoked on one host may work on another: ${errorText(error)}`;
      this.unsettled.set(name, { name, reason, uses: [isStale ? 'source' : 'credentials'], choices: [] });
    }
  }

  /** Afterwards this host has the management node's files, its own edits of them, or a report of what is in the way. */
  async installFiles(): Promise<void> {
    const { files, ownFile } = await this.readOwn();
    const due: string[] = [];
    for (const path of this.survey.paths) {
      const saved = this.store.index.files[path];
      if (!saved || files.isElsewhere(path)) continue;
      const verdict = this.judge(path, ownFile(path), files);
      if (verdict === 'install') due.push(path);
      else if (verdict) this.unsettled.set(path, verdict);
      else if (versionOf(files.state(path)) === saved.version) this.record.agreed[path] = saved.version;
    }
    await this.arrival.install(due, files);
    for (const [path, error] of this.arrival.errors) this.unsettled.set(path, fileProblem(path, this.store, { error }));
    this.own = due.length === 0 ? { files, ownFile } : undefined;
    files.remember();
    this.arrival.replaced.deleteOldest();
    // An earlier failure to save stands until a save has succeeded.
    await this.report(this.lastRun ?? {}, this.request.occasion === 'save' ? readReport().failure : undefined);
  }

  /** Returns nothing if this host's version is to stay, as the management node's. */
  private judge(path: string, own: OwnFile, files: LocalFiles): 'install' | Unsettled | undefined {
    const saved = this.store.index.files[path];
    const earlier = this.lastRun?.unsettled.find(({ name }) => name === path);
    if (this.lastRun && !earlier) return undefined;
    const readError = files.errors.get(path);
    if (readError !== undefined) return fileProblem(path, this.store, { error: errorText(readError) });
    const decision = decide(saved, own);
    if (decision === 'same' || decision === 'other-release' || this.choices.keep.includes(path)) return undefined;
    const moves = saved !== undefined && mayBeTaken(saved, own);
    if (moves && this.choices.take.includes(path)) return 'install';
    if (earlier?.putBack === own.version && this.request.occasion === 'save') return earlier;
    if (decision === 'install') return 'install';
    if (moves && decision === 'save' && files.hasFormerId(path, saved?.state)) return 'install';
    return decision === 'save' ? undefined : fileProblem(path, this.store, { decision, own });
  }

  async save(): Promise<void> {
    const { store, record, request } = this;
    if (!this.own) this.survey = await surveyHost(store, request);
    const { files, ownFile } = this.own ?? (await this.readOwn());
    this.setStraysApart(ownFile);
    const lostMounts = (this.lastRun?.mountPoints ?? []).filter((path) => !this.mountPoints.includes(path));
    const unsettled = new Set([...this.unsettled.keys()].filter((name) => name in store.index.files));
    const saving = new Saving(store, { files, ownFile, ...this.survey, unsettled, lostMounts }, request);
    const saved = await saving.save();
    const accounts = movesAccounts(request.exclusions.isIgnored)
      ? (this.accounts?.saved ?? store.index.accounts)
      : undefined;
    const searched = request.used && searchedPlaces(request.used, store.index.searched);
    await store.commit({ ...saved, accounts, distributed: this.distributed(), searched }, request.deadline);
    files.remember();
    this.recordSaved(unsettled);
    if (this.accounts) rememberAccounts(record, this.accounts.memory);
    const accountVersions = accounts && nextVersions(this.lastRun?.listing?.accountVersions, accounts);
    const listing = { ...listingOf(store.index, request.used?.paths ?? [], [...unsettled]), accountVersions };
    await this.report({ listing, watched: this.watched(files), isIncomplete: saving.isIncomplete });
  }

  private recordSaved(unsettled: ReadonlySet<string>): void {
    const { store, record } = this;
    if (this.request.used?.isComplete) this.takenOverAt = undefined;
    if (this.takenOverAt === undefined) record.revision = store.index.revision;
    // What was agreed on stays true while xCAT does not read a file.
    for (const [path, version] of Object.entries(record.agreed))
      if (version === absent || isBesideCredentials(path)) delete record.agreed[path];
    record.savedAt = Object.fromEntries(Object.entries(record.savedAt ?? {}).filter(([path]) => path in record.agreed));
    for (const [path, { version, savedAt = 0 }] of Object.entries(store.index.files)) {
      if (unsettled.has(path)) continue;
      record.agreed[path] = version;
      record.savedAt[path] = savedAt;
    }
  }

  private setStraysApart(ownFile: OwnState['ownFile']): void {
    const { store, takenOverAt } = this;
    const { used } = this.request;
    if (takenOverAt === undefined || !used) return;
    const strays = strayEntries(store.index, { ...this.survey, ownFile }, used, takenOverAt);
    store.add(strays);
    for (const path of Object.keys(strays))
      this.unsettled.set(path, fileProblem(path, store, { decision: 'conflict', own: ownFile(path) }));
  }

  /** After xcatd has started with the files that arrived in /opt/xcat, or has failed to. */
  async concludeTest(): Promise<void> {
    if (!this.lastRun) return;
    for (const one of this.lastRun.unsettled) this.unsettled.set(one.name, one);
    const versions = this.request.occasion === 'put-back' ? await this.arrival.putBack() : [];
    for (const [path, putBack] of versions) this.unsettled.set(path, fileProblem(path, this.store, { putBack }));
    for (const [path, error] of this.arrival.errors) this.request.log.warning(`${path} was not put back: ${error}`);
    this.record.untested = {};
    await writeHostRecord(this.record).catch(asWarning(this.request.log));
    this.publish({ ...this.lastRun, hasUntestedCode: false });
  }

  private async readOwn(): Promise<Pick<OwnState, 'files' | 'ownFile'>> {
    const { exclusions, occasion, deadline } = this.request;
    const files = new LocalFiles(exclusions.skipped);
    await files.read(this.survey.paths, deadline);
    // A start must not wait for the package manager unless its answer matters.
    const isInQuestion = (path: string) => {
      const saved = this.store.index.files[path];
      if (saved?.version === versionOf(files.state(path))) return false;
      const mayBeKept = files.state(path) !== undefined && (saved?.version === absent || isSoftwarePath(path));
      return mayBeKept || isInXcat(path) || saved?.packaged !== undefined;
    };
    const packaged = occasion === 'save' ? this.survey.paths : this.survey.paths.filter(isInQuestion);
    const ownFile = await ownFileReader(packaged, files, this.store.index.files, this.record, exclusions, deadline);
    return { files, ownFile };
  }

  /** A choice applies to the conflicts that the administrator has seen, so a start discards it. */
  private takeChoices(choice: Choice): string[] {
    const text = readLocalFile(choiceFile(choice));
    if (text !== undefined) rmSync(choiceFile(choice), { force: true });
    return this.lastRun && this.request.occasion === 'save' ? (text?.split('\n') ?? []) : [];
  }

  private distributed(): readonly string[] {
    const found = accountFiles.filter((path) => this.survey.scanned.get(path)?.uses.has('source'));
    return this.request.used?.isComplete ? found : [...new Set([...this.store.index.distributed, ...found])];
  }

  private watched(files: LocalFiles): LastRun['watched'] {
    const { paths = [], localLists = [], sharedLists = [] } = this.request.used ?? {};
    const ofRun = [...accountFiles, ...packageDatabases, choiceFile('keep'), choiceFile('take')];
    const local = new Set([...ofRun, ...localLists, ...paths.map(({ path }) => path), ...this.survey.scanned.keys()]);
    return { local: [...local].filter((path) => !files.isElsewhere(path)), shared: sharedLists };
  }

  private async report(
    ofSaving: Partial<Pick<LastRun, 'listing' | 'watched' | 'isIncomplete'>>,
    failure?: string,
  ): Promise<void> {
    const { store, record, accounts, lastRun } = this;
    // On a full disk, the index still has the versions that this host has had.
    await writeHostRecord(record).catch(() => undefined);
    const conflicts = accounts ? accountProblems(accounts, this.distributed()) : [];
    for (const conflict of conflicts) this.unsettled.set(conflict.name, conflict);
    const accountConflicts = conflicts
      .filter(({ uses, isHostsOwn, kind }) => uses.length === 0 && !isHostsOwn && kind !== 'lost')
      .map(({ name, reason, kind }) => ({ name, reason, kind }));
    const unsavedAccounts = accounts ? accounts.saved : lastRun?.unsavedAccounts;
    const hasErrors = [...this.unsettled.values()].some(({ choices }) => choices.length === 0);
    this.publish(
      {
        revision: store.index.revision,
        unsettled: [],
        areAccountsSettled: accounts !== undefined || (lastRun?.areAccountsSettled === true && !!store.index.accounts),
        unsavedAccounts: unsavedAccounts === store.index.accounts ? undefined : unsavedAccounts,
        hasUntestedCode: Object.keys(record.untested).length > 0,
        takenOverAt: this.takenOverAt,
        mountPoints: [...new Set([...(lastRun?.mountPoints ?? []), ...this.mountPoints])],
        listing: ofSaving.listing && { ...ofSaving.listing, accountConflicts },
        watched: ofSaving.watched,
        isIncomplete: hasErrors || ofSaving.isIncomplete === true,
      },
      failure,
    );
  }

  private publish(lastRun: LastRun, failure?: string): void {
    const { files } = this.store.index;
    const unsettled = [...this.unsettled.values()].map((one) => ({ ...one, uses: files[one.name]?.uses ?? one.uses }));
    const known = new Set(readLastRun()?.unsettled.map(({ name, reason }) => name + reason));
    for (const { name, reason } of unsettled)
      if (!known.has(name + reason)) this.request.log.warning(`${name} ${reason}`);
    writeLastRun({ ...lastRun, unsettled });
    writeReport({
      failure,
      unsettled: unsettled.filter(
        (one) => one.putBack || one.kind === 'lost' || matters(one.name, one.uses, files[one.name]),
      ),
    });
  }
}

function listingOf(index: Index, used: readonly UsedPath[], unsettled: readonly string[]): SavedListing {
  const { origin, files, accounts, distributed } = index;
  const listed = Object.entries(files).map(([path, { state, ...file }]) => {
    const { user = 'root', group = 'root' } = state ?? {};
    return [path, user === 'root' && group === 'root' ? file : { ...file, owners: [user, group] }];
  });
  return {
    origin,
    used,
    files: Object.fromEntries(listed),
    unsettled,
    accounts: accounts && summarizeSaved(accounts),
    distributed,
  };
}
