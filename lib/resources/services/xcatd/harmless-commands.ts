/** The commands that a move may cut off. Any other is taken to change something, including a site's own. */
const harmlessCommands = [
  // A connection that has sent no request yet, or whose request is held back.
  'Instance',
  // Queries of the tables, and of the nodes.
  'ls(xcatd|def|tree|vm|slp)|tab(dump|grep)|gettab|nodels|get(AllEntries|Attribs|NodesAttribs|Tables\\w+Attribs)',
  'nodestat|nodestat_internal|rinv|rvitals|mon(ls|show)|nodediscover(ls|status)',
  // Consoles.
  'get[a-z]*cons|getrvidparms',
  // Booting nodes, whose service node may pass a request on with its own certificate.
  'get(adapter|bmcconfig|credentials|destiny|postscript)|nextdestiny|lite(file|tree)|syncfiles',
];

/** Matches the name of such a command, or the title of its request. Perl uses this pattern too. */
export const harmlessCommand = new RegExp(`^(${harmlessCommands.join('|')})( |:|$)`);
