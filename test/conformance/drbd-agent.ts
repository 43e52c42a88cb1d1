/** The nodes have no DRBD, and the shells need only the agent's meta-data. */
export const drbdAgent = `#!/bin/sh
echo '<?xml version="1.0"?><resource-agent name="drbd"><version>1.0</version>
<longdesc lang="en"/><shortdesc lang="en"/>
<parameters>${['drbd_resource', 'unfence_if_all_uptodate'].map((name) => `<parameter name="${name}"><longdesc lang="en"/><shortdesc lang="en"/><content type="string"/></parameter>`).join('')}</parameters>
<actions>${['start', 'promote', 'demote', 'notify', 'stop'].map((name) => `<action name="${name}" timeout="90"/>`).join('')}
<action name="monitor" timeout="20" interval="20" role="Slave"/><action name="monitor" timeout="20" interval="10" role="Master"/>
</actions></resource-agent>'
`;
