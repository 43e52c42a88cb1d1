import type { Kind } from './read';

// The names of xCAT that are in none of the product's tables, by the reason why. A reason that begins with "Not handled" admits that the
// name matters to a pair. A name stays here for as long as a supported release has it.

/** By reason, the names, separated by white space. */
type Reasons = Readonly<Record<string, string>>;

const plugins: Reasons = {
  'It keeps its own results in the tables': `DBobjectdefs tabutils tree setup networks notification destiny nodestat updatehwinv FIP
    aaadiscovery zzzdiscovery nodediscover seqdiscovery typemtms zvmdiscovery`,
  'It writes images or installation files, below the install and TFTP directories or where the tables say': `anaconda debian sles esx rhevm windows toolscenter boottarget copycds genimage geninitrd imgcapture imgport iscsi kit mic mknb
    osdistro packimage rmimage statelite`,
  'It configures a service of the catalogue, or /etc/hosts, whose files move':
    'conserver goconserver ddns dhcp hosts makentp',
  'It sets up the services of a service node, or those that the servicenode table names; see that table and the started units':
    'AAsn',
  'It reads and writes keys and certificates in the shared directories, or hands out those that move':
    'credentials zone',
  'It answers a booting node, from the tables and the files that they name':
    'bmcconfig getadapter getpartition getpostscript litetree syncfiles',
  'Its work is to run other commands or the scripts of the site, here or on the nodes':
    '00kitnodebase profilednodes prescripts rinstall rollupdate sinv snmove updatenode xdsh',
  'It finds or controls hardware, hypervisors or storage. Their state is in them or in the tables': `blade bmcdiscover bpa configfpc docker energy frusetter fsp hmc hpblade hpilo ipmi ivm kvm lsslp ontap openbmc openbmc2 pdu redfish
    remoteimmsetup slpdiscover svc switch switchdiscover vbox xen zvmdiagnostics`,
  'It prints an answer, and keeps nothing': 'AAAusage kmodules localrest offline xCATWorld',
  'It acts on the running xcatd only': 'rescanplugins',
  'It manages accounts on a server of Active Directory': 'activedirectory',
  'It is for a management node with AIX, on which xcatha does not run': 'aixinstall xcat2nim',
  'It configures only the host that runs it, as the manual says': 'makeknownhosts route',
  'It configures a program that moves only if the site gives it to --unit and --share': 'confluent monctrlcmds',
};

const commands: Reasons = {
  'It changes tables, which are flushed after every command': `addattr chdef chtab chtype delEntries delattr makenetworks mkdef nodeadd nodech nodegrpch noderegenips restorexCATdb runsqlcmd
    setAttribs setNodesAttribs swapnodes tabch tabedit tabprune tabrestore xcatsetup
    disablenotif enablenotif refnotif regnotif unregnotif nodediscoverstart nodediscoverstop`,
  'It deletes rows, and with some settings the entries of those nodes in DHCP or their boot files. A power cut can only leave these behind':
    'noderm rmdef',
  'It is a rare query, so a move may wait for it like for any other command': `NodeRange chkkitcomp findmac gennr getnodecfg ilitefile lsflexnode lshwconn lskit lskitcomp lskitdeployparam lskmodules lslite
    lsnotif lspool lsstorage lsvcluster lsve lsdocker nr rnoderange switchprobe tabls clusteruserlist hostaccountlist offline`,
  'Another plugin sends it, within a command that has the properties': `copycd copydata kitnodeadd kitnoderefresh kitnoderemove kitnodeupdate mkimage mkinstall mknetboot mkstatelite mksysclone mkwinshell
    runbeginpre runendpre setdestiny`,
  'Nodes, hypervisors and service nodes send it, or cause it. They must not wait for a flush, nor be refused': `discovered esxiready findme remoteimmsetup rhevhupdateflag signx509cert updatehwinv updatemynodestat updatenodeappstat
    updatenodestat vmstatenotify`,
  'It finds or changes hardware, virtual machines, storage or accounts elsewhere. A move waits for its request': `bmcdiscover cfgve chhypervisor chvm clonevm configfpc createvcluster detachstorage diagnostics docker execcmdonvm formatdisk
    getmacs mkdocker mkflexnode mkhwconn mkstorage mkvm pdudiscover rbeacon rbootseq renergy rescansan revacuate reventlog rewritemyfru
    ripmi rmdocker rmflexnode rmhwconn rmhypervisor rmigrate rmstorage rmvcluster rmvm rnetboot rscan rsetboot rshutdown rspreset
    slpdiscover switchblade switchdiscover testontap clusteruseradd clusteruserdel hostaccountadd hostaccountdel`,
  'services/xcatd/requests.ts tells its requests apart by their action or their child processes': 'rflash rpower',
  "Not handled: its action sshcfg gives a device root's public key, also on a host that has only its own. A refusal would block all actions":
    'rspconfig',
  "It may log in to the nodes. Without their names or root's key it fails, and has changed nothing there":
    'prsync pscp psh rollupdate runrollupdate sinv',
  'It reaches nodes or their BMCs from the process of its caller, and keeps nothing on the management node':
    'pasu piflash pping pping2 ppping rshell_api runcmdinstaller',
  'It shows or ends a console': 'rcons replaycons tcons wcons wkill wvid xtcd.pl',
  'It writes the configuration of the time service, which xcatha saves when it changes': 'makentp',
  'It writes the named.conf of a service node': 'makenamed.conf',
  'It configures only the host that runs it, as the manual says': 'makeroutes ipforward',
  'It configures or feeds a program that moves only if the site gives it to --unit and --share':
    'makeconfluentcfg monadd moncfg mondecfg monrm monstart monstop pcp_collect xcat_traphandler xcatnodemon',
  'It is xcatd, or acts on the running one': 'rescanplugins restartxcatd xcatd',
  'It tells the REST API the network adapters or a client certificate, and keeps nothing': 'localrest',
  'It sets xCAT up on the host that runs it. Its files are shared, saved when they change, or compared between the hosts':
    'xcatconfig',
  'It moves the tables into a database server, which a site does before the set-up': 'mysqlsetup pgsqlsetup',
  'It is for AIX or DB2, which xcatha does not support': `chkosimage db2sqlsetup mkdsklsnode mknimimage nimnodecust nimnodeset rmdsklsnode rmnimimage stopstartxcatd xcat2nim xcatchroot`,
  'It is a tool for the appliance of xCAT on z/VM':
    'mkdummyimage verifynode zvmMsg zxcatCopyCloneList.pl zxcatIVP.pl zxcatexport.pl zxcatimport.pl',
  'It runs on the host of a Xeon Phi card': 'configmic flashmic',
  'It is the client behind other commands, or a script around them':
    'copycds-cdrom xcatDBcmds xcatclient xcatclientnnr',
  'It is a link to the client, but no plugin handles its request': 'cfghost postage webrun',
  'It formats output, collects data for the caller, or is an example':
    'dumpxCATdb getxcatdocs xCATWorld xcatdebug xcatsnap xcoll xcsv xdshbak xdshcoll',
  "It copies credentials into a service node's unpacked image, which packimage then flushes": 'updateSNimage',
  'xcatd starts it for servicenode.proxydhcp, and check reports that column if it names only one host':
    'proxydhcp-xcat',
  'Not handled yet: the UFTP listener moves only with --unit, and nothing corrects its address': 'xcat-uftp-listener',
};

/** `*` stands for every table. */
const columns: Reasons = {
  'Most tables have it: the node or group of a row, a remark, and the switch that turns a row off':
    '*: node comments disable',
  'The keys of the site table are compared one by one': 'site: key value',
  'It is a log, or what xCAT has recorded of the nodes': `auditlog: recid audittime userid clientname clienttype command noderange args status
    eventlog: recid eventtime eventtype monitor monnode application component id severity message rawdata
    discoverydata: uuid method discoverytime arch cpucount cputype memory mtm serial nicdriver nicipv4 nichwaddr nicpci nicloc
      niconboard nicfirm switchname switchaddr switchdesc switchport otherdata
    hwinv: cputype cpucount memory disksize
    nodelist: status statustime appstatus appstatustime updatestatus updatestatustime
    performance: timestamp attrname attrvalue
    taskstate: command state pid reserve
    vpd: serial mtm side asset uuid`,
  'It has credentials, or says who may do what. It is the same for either host': `passwd: key username password cryptmethod authdomain
    policy: priority name commands noderange parameters time rule
    token: tokenid username expire created access
    domain: ou authdomain adminuser adminpassword type
    prodkey: product key
    websrv: port username password
    zone: zonename sshbetweennodes defaultzone`,
  'It groups or places nodes': `nodelist: groups hidden zonename
    nodegroup: groupname grouptype members membergroups wherevals
    nodepos: rack u chassis slot room height
    rack: rackname displayname num height room
    deps: nodedep msdelay cmd`,
  "It describes a node's own addresses and interfaces. If the node is one of the hosts, they stay with that host": `hosts: ip hostnames otherinterfaces
    mac: interface mac
    nics: nicips nichostnamesuffixes nichostnameprefixes nictypes nicnetworks nicaliases nicdevices nicsadapter
    noderes: installnic primarynic discoverynics routenames`,
  'It describes how a node is powered, cabled or reached: by a machine or device that does not move': `ipmi: bmc bmcport taggedvlan bmcid username password
    openbmc: bmc consport taggedvlan username password
    mp: mpa id nodetype
    mpa: mpa username password displayname slots urlpath
    nodehm: power mgt cons termserver termport serialport serialspeed serialflow getmac consoleondemand consoleenabled
    pdu: nodetype pdutype outlet username password snmpversion community snmpuser authtype authkey privtype privkey seclevel
    pduoutlet: pdu
    ppc: hcp id pprofile parent nodetype supernode sfp
    ppcdirect: hcp username password
    ppchcp: hcp username password
    switch: switch port vlan interface
    switches: switch snmpversion username password privacy auth linkports sshusername sshpassword protocol switchtype
    storage: osvolume size state storagepool hypervisor fcprange volumetag type controller`,
  'It describes a guest, or the machine that runs it. If that is one of the hosts, the guest stays there': `vm: mgr host migrationdest storagemodel storagecache storageformat memory cpus nics nicmodel bootorder clockoffset virtflags master
      vncport textconsole powerstate beacon datacenter cluster guestostype othersettings physlots vidmodel vidproto vidpassword
    vmmaster: name os arch profile storagemodel nics vintage originator virttype specializeparameters
    virtsd: sdtype stype host cluster datacenter
    hypervisor: type mgr interface netmap defaultnet cluster datacenter preferdirect
    kvm_masterdata: name xml
    kvm_nodedata: xml
    mic: host id nodetype bridge onboot vlog powermgt
    zvm: hcp userid nodetype parent discovered status`,
  'It describes a network or a route, but no server in it': `networks: netname net mask dynamicrange staticrange staticrangeincrement nodehostname ddnsdomain vlanid domain mtu
    routes: routename net mask ifname`,
  'services/dhcp/attributes.ts corrects it': 'networks: mgtifname',
  'Its values are compared as the boot methods': 'noderes: netboot',
  'It selects or describes what a node runs, and has no server and no path of the management node': `nodetype: os arch profile provmethod supportedarchs nodetype
    noderes: proxydhcp syslog
    boottarget: bprofile
    osimage: imagename groups profile imagetype description provmethod rootfstype nfsrootopts osdistroname osupdatename osname osvers
      osarch serverrole isdeletable kitcomponents
    linuximage: imagename boottarget nodebootif otherifce netdrivers kernelver krpmver permission crashkernelsize gpgcheck
    winimage: imagename installto
    osdistro: osdistroname basename majorversion minorversion arch type
    osdistroupdate: osupdatename osdistroname downloadtime
    kit: kitname basename description version release ostype isinternal
    kitrepo: kitreponame kitname osbasename osmajorversion osminorversion osarch compat_osbasenames
    kitcomponent: kitcompname description kitname kitreponame basename version release serverroles kitpkgdeps prerequisite driverpacks
      kitcompdeps
    iscsi: target lun iname userid passwd
    litefile: image file options
    litetree: priority image mntopts
    statelite: image mntopts`,
  'It switches the check of a packed image, whose checksum lies beside the image': 'linuximage: rootimgchecksum',
  'It names files relative to the install or TFTP directory, or to a kit in it, which are shared': `kit: kitdeployparams
    kitcomponent: postbootscripts genimage_postinstall exlist
    nics: niccustomscripts
    winimage: winpepath`,
  'It says when the program in notification.filename runs': 'notification: tables tableops',
  'It sets up a service on a service node. On the management node, that service is in the catalogue':
    'servicenode: nameserver dhcpserver tftpserver nfsserver conserver ntpserver dhcpinterfaces',
  'It is about a server that the cluster does not move, so it may name one host': `cfgmgt: cfgmgr cfgserver roles
    monitoring: name nodestatmon
    monsetting: name key value
    servicenode: monserver`,
  'xCAT does not act on it': `nodelist: primarysn
    noderes: cmdinterface current_osimage next_osimage
    servicenode: nimserver`,
  'It is for AIX, on which xcatha does not run': `nimimage: imagename nimtype lpp_source spot root dump paging resolv_conf tmp home shared_home res_group nimmethod script fb_script
      bosinst_data installp_bundle mksysb otherpkgs shared_root image_data configdump`,
  'It is for the self-tests of the appliance of xCAT on z/VM':
    'zvmivp: id ip schedule last_run type_of_run access_user orch_parms prep_parms main_ivp_parms',
  'Not handled yet: it is for nodes that boot by IPv6, whose DHCP server and router advertisements do not all move':
    'mac: duid',
  'It is the SELinux mode of compute nodes, which does not depend on the active host': 'noderes: selinux',
  'Not handled yet: it can select UFTP, whose listener moves only with --unit; nodes then fall back to HTTP':
    'linuximage: rootimgtransport',
};

const siteKeys: Reasons = {
  'It is a limit, a timeout or a switch of the control of hardware and guests': `blademaxp enableASMI fsptimeout genmacprefix genpasswords hwctrldispatch ipmidispatch ipmimaxp ipmiretries ipmisdrcache ipmitimeout
    ipmitretries maxssh openbmcperl persistkvmguests powerinterval ppcmaxp ppcretry ppctimeout snmpc syspowerinterval syspowermaxnodes
    usehostnamesforvcenter usexhrm vcenterautojoin vmmaxp vmwaredatastoreautomount vmwarereconfigonpower xcatesximoddisable`,
  'It tunes xcatd or a command, alike on either host': `auditnosyslog auditskipcmds dbtracelevel disablecredfilecheck disablenodesetwarning enableperf hierarchicalattrs nmapoptions
    nodeauthentication onlysupportarchs osimagerequired pruneservices skiptables skipvalidatelog tokenexpiredays useNmapfromMN
    useflowcontrol usefping xcatdebugmode xcatmaxbatchconnections xcatmaxconnections xcattlspolicy`,
  'services/xcatd/site-faults.ts reports a value with which xcatd cannot answer': 'xcatsslciphers xcatsslversion',
  'It says how nodes are installed or configured, and has no server and no path of the management node': `autoulaprefix cleanupdiskfullxcatpost cleanupxcatpost defserialflow defserialport defserialspeed httpmethod managedaddressmode
    nodesyncfiledir precreatemypostscripts runbootscripts secureroot setinstallnic sshbetweennodes timezone winfullname winorgname
    wintimezone`,
  'It switches the check of a packed image, whose checksum lies beside the image': 'rootimgchecksum',
  'It changes what xCAT writes into files that move, and names no host': `FQDNfirst conserverondemand consoleondemand dhcplease dhcpomapialgorithm dhcpomapikeyname dhcpsetup dnsforwardmode dnshandler
    emptyzonesenable keacontrolagent ntpbackend`,
  'It is about service nodes': 'SNsyncfiledir disjointdhcps sharedinstall svloglocal',
  'It has the state of a discovery, which moves with the tables': '__PCMDiscover __SEQDiscover __ZVMDiscover',
  'It names a server that the cluster does not move, or settings for one':
    'directoryprovider directoryserver directoryservers ea_backup_hmc ea_primary_hmc prejoinactivedirectory realm',
  'It names machines, so a host in it stays that host': 'excludenodes',
  'It names a scratch directory, of which nothing is needed after the command': 'tmpdir',
  'It names a program, which each host has on its own disk': 'dhcpomshellpath',
  'services/dhcp/attributes.ts corrects it': 'dhcpinterfaces',
  'readiness/comparison/scope.ts compares its routes between the hosts': 'mnroutenames',
  'It is for AIX or DB2, which xcatha does not support': 'databaseloc db2installloc useNFSv4onAIX useSSHonAIX',
  'Not handled: makedhcp reads this old spelling if dhcpinterfaces is not set, and xcatha does not': 'dhcpinterface',
  'Not handled: xcatd starts vsftpd on the active node, but nothing monitors or stops it': 'vsftp',
  'It is the SELinux mode of compute nodes, which does not depend on the active host': 'selinux',
  'Not handled yet: it can select UFTP, whose listener moves only with --unit; nodes then fall back to HTTP':
    'rootimgtransport',
};

const units: Reasons = {
  'Not handled yet: the UFTP listener moves only with --unit, and nothing corrects its address': 'xcat-uftp-listener',
};

const startedUnits: Reasons = {
  "These are xCAT's functions that start any unit; their callers are compared":
    'Utils.pm:$service Utils.pm:$svcd Utils.pm:$svcunit',
  'It holds a unit of the DHCP server, the time service or PostgreSQL, which xcatha manages':
    'AAsn.pm:$dhcpservice Kea.pm:$unit makentp.pm:$ntp_service pgsqlsetup:$cmd',
  "It is only in xCAT's map of services, and its Kea code does not take this name": 'kea-ctrl-agent-server',
  'It belongs to each host, and runs on both': 'cron rsyslog syslog syslogd',
  'xcatconfig stops the firewall of its host, and xCAT never starts it': 'firewalld iptables ufw',
  'It is started on a node': 'iucvserd mpss nrpe',
  'A message advises it; the manual says that both hosts must provide an iSCSI target': 'tgtd',
  'A monitoring plugin starts it. It moves only if the site gives it to --unit': 'gmetad gmond nagios pcp xinetd',
  'xcatd starts it for a column of servicenode, which check reports if it names only one host': 'ldap vsftpd',
  'Not handled: nodeset starts it for sysclone images, and it moves only with --unit': 'systemimager-server-rsyncd',
  'Not handled yet: makedhcp starts it for an IPv6 network, and it does not move': 'dhcpd6 isc-dhcp-server6 radvd',
};

export const dismissed: Readonly<Record<Kind, Reasons>> = {
  plugins,
  commands,
  bootMethods: {},
  columns,
  siteKeys,
  units,
  startedUnits,
};
