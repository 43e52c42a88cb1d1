import { changeTableInDaemon } from './chtab';
import type { Command } from './command';
import { changeDefinition, makeDefinition } from './definitions-change';
import { listDefinitions } from './definitions-list';
import { removeDefinition } from './definitions-remove';
import { listDaemon } from './lsxcatd';
import { makeConserverConfiguration } from './makeconservercf';
import { makeDhcp } from './makedhcp';
import { makeDns } from './makedns';
import { makeGoconserver } from './makegocons';
import { makeHosts } from './makehosts';
import { makeNetworks } from './makenetworks';
import { updateNodeStatus } from './node-status';
import { changeNodes } from './nodech';
import { listNodes } from './nodels';
import { setNextBoot } from './nodeset';
import { askBmc } from './rpower';
import { dumpTable } from './tabdump';
import { restoreTable } from './tabrestore';

/** The commands that xcatd runs for its clients. */
export const commands: Readonly<Record<string, Command>> = {
  chdef: changeDefinition,
  lsdef: listDefinitions,
  lsxcatd: listDaemon,
  makeconservercf: makeConserverConfiguration,
  makedhcp: makeDhcp,
  makedns: makeDns,
  makegocons: makeGoconserver,
  makehosts: makeHosts,
  makenetworks: makeNetworks,
  mkdef: makeDefinition,
  nodech: changeNodes,
  nodels: listNodes,
  nodeset: setNextBoot,
  rmdef: removeDefinition,
  rpower: askBmc,
  tabch: changeTableInDaemon,
  tabdump: dumpTable,
  tabrestore: restoreTable,
  updatenodestat: updateNodeStatus,
};
