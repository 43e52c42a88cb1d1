{{! Configuration of the xCAT management node as a part of the CIB: cibadmin --modify --allow-create --xml-file FILE.
    A template for xcatha-setup. Comments like this one are left out of the output, because they would be stored in the CIB.
    cibadmin merges by id: it adds missing objects, updates those listed here, and deletes nothing. }}
<configuration>
{{#if properties}}
{{! Cluster properties, each only on request: those of --tune-cluster, and stonith-enabled=false for --no-fencing. }}
  <crm_config>
    <cluster_property_set id="{{propertySet}}">
{{#each properties}}
      <nvpair id="{{id}}" name="{{name}}" value="{{value}}"/>
{{/each}}
    </cluster_property_set>
  </crm_config>
{{/if}}
  <resources>
{{#each fences}}
{{! A fencing device, banned from its target node. fence-xcatha does not fence: it decides whether the other devices may. }}
    <primitive id="{{id}}" class="stonith" type="{{type}}">
{{#if params}}
      <instance_attributes id="{{paramSet}}">
{{#each params}}
        <nvpair id="{{id}}" name="{{name}}" value="{{value}}"/>
{{/each}}
      </instance_attributes>
{{/if}}
{{#if meta}}
      <meta_attributes id="{{metaSet}}">
{{#each meta}}
        <nvpair id="{{id}}" name="{{name}}" value="{{value}}"/>
{{/each}}
      </meta_attributes>
{{/if}}
      <operations>
{{#each operations}}
        <op id="{{id}}" name="{{name}}" interval="{{interval}}" timeout="{{timeout}}"/>
{{/each}}
      </operations>
    </primitive>
{{/each}}
{{#each filesystems}}
{{! Mounts the shared directory, on one node at a time. }}
    <primitive id="{{id}}" class="ocf" provider="heartbeat" type="{{type}}">
      <instance_attributes id="{{paramSet}}">
{{#each params}}
        <nvpair id="{{id}}" name="{{name}}" value="{{value}}"/>
{{/each}}
      </instance_attributes>
{{#if meta}}
      <meta_attributes id="{{metaSet}}">
{{#each meta}}
        <nvpair id="{{id}}" name="{{name}}" value="{{value}}"/>
{{/each}}
      </meta_attributes>
{{/if}}
      <operations>
{{#each operations}}
        <op id="{{id}}" name="{{name}}" interval="{{interval}}" timeout="{{timeout}}"/>
{{/each}}
      </operations>
    </primitive>
{{/each}}
{{#each disks}}
{{! Stops after the file system, and only once nothing on the node has the shared disk any more. Otherwise the node is fenced. }}
    <primitive id="{{id}}" class="{{class}}" provider="{{provider}}" type="{{type}}">
      <instance_attributes id="{{paramSet}}">
{{#each params}}
        <nvpair id="{{id}}" name="{{name}}" value="{{value}}"/>
{{/each}}
      </instance_attributes>
      <meta_attributes id="{{metaSet}}">
{{#each meta}}
        <nvpair id="{{id}}" name="{{name}}" value="{{value}}"/>
{{/each}}
      </meta_attributes>
      <operations>
{{#each operations}}
        <op id="{{id}}" name="{{name}}" interval="{{interval}}" timeout="{{timeout}}"/>
{{/each}}
      </operations>
    </primitive>
{{/each}}
{{#each network}}
{{! The network services (DNS, DHCP and others). They are outside the group, so that they do not wait for the database
    or xcatd, and can be restarted separately. }}
    <primitive id="{{id}}" class="{{class}}" provider="{{provider}}" type="{{type}}">
      <instance_attributes id="{{paramSet}}">
{{#each params}}
        <nvpair id="{{id}}" name="{{name}}" value="{{value}}"/>
{{/each}}
      </instance_attributes>
      <meta_attributes id="{{metaSet}}">
{{#each meta}}
        <nvpair id="{{id}}" name="{{name}}" value="{{value}}"/>
{{/each}}
      </meta_attributes>
      <operations>
{{#each operations}}
        <op id="{{id}}" name="{{name}}" interval="{{interval}}" timeout="{{timeout}}">
{{#if attributes}}
          <instance_attributes id="{{attributeSet}}">
{{#each attributes}}
            <nvpair id="{{id}}" name="{{name}}" value="{{value}}"/>
{{/each}}
          </instance_attributes>
{{/if}}
        </op>
{{/each}}
      </operations>
    </primitive>
{{/each}}
{{#each addresses}}
{{! A further virtual address. It is outside the group, so that it can be added or restarted without restarting anything else. }}
    <primitive id="{{id}}" class="{{class}}" provider="{{provider}}" type="{{type}}">
      <instance_attributes id="{{paramSet}}">
{{#each params}}
        <nvpair id="{{id}}" name="{{name}}" value="{{value}}"/>
{{/each}}
      </instance_attributes>
      <meta_attributes id="{{metaSet}}">
{{#each meta}}
        <nvpair id="{{id}}" name="{{name}}" value="{{value}}"/>
{{/each}}
      </meta_attributes>
      <operations>
{{#each operations}}
        <op id="{{id}}" name="{{name}}" interval="{{interval}}" timeout="{{timeout}}">
{{#if attributes}}
          <instance_attributes id="{{attributeSet}}">
{{#each attributes}}
            <nvpair id="{{id}}" name="{{name}}" value="{{value}}"/>
{{/each}}
          </instance_attributes>
{{/if}}
        </op>
{{/each}}
      </operations>
    </primitive>
{{/each}}
{{! The members run on one node, start in this order and stop in reverse. }}
    <group id="{{group}}">
{{! The group does not fail back when the other node returns (resource-stickiness), moves after repeated failures
    (migration-threshold), and its fail counts expire (failure-timeout). }}
      <meta_attributes id="{{metaSet}}">
{{#each meta}}
        <nvpair id="{{id}}" name="{{name}}" value="{{value}}"/>
{{/each}}
      </meta_attributes>
{{#each members}}
      <primitive id="{{id}}" class="{{class}}" provider="{{provider}}" type="{{type}}">
{{#if params}}
{{! Parameters that are not listed have the agent's defaults. }}
        <instance_attributes id="{{paramSet}}">
{{#each params}}
          <nvpair id="{{id}}" name="{{name}}" value="{{value}}"/>
{{/each}}
        </instance_attributes>
{{/if}}
        <operations>
{{! The timeouts are the agent's recommended values. If a stop times out, the node is fenced. The second monitor
    queries the service (OCF_CHECK_LEVEL). }}
{{#each operations}}
          <op id="{{id}}" name="{{name}}" interval="{{interval}}" timeout="{{timeout}}">
{{#if attributes}}
            <instance_attributes id="{{attributeSet}}">
{{#each attributes}}
              <nvpair id="{{id}}" name="{{name}}" value="{{value}}"/>
{{/each}}
            </instance_attributes>
{{/if}}
          </op>
{{/each}}
        </operations>
      </primitive>
{{/each}}
    </group>
{{#each units}}
{{! A unit of the site (--unit). With critical=false its failures do not move the management node. }}
    <primitive id="{{id}}" class="systemd" type="{{type}}">
      <meta_attributes id="{{metaSet}}">
{{#each meta}}
        <nvpair id="{{id}}" name="{{name}}" value="{{value}}"/>
{{/each}}
      </meta_attributes>
      <operations>
{{#each operations}}
        <op id="{{id}}" name="{{name}}" interval="{{interval}}" timeout="{{timeout}}"/>
{{/each}}
      </operations>
    </primitive>
{{/each}}
{{#each drbds}}
{{! DRBD replicates the disk of the shared directory (--drbd). One node is promoted, and mounts it. }}
    <clone id="{{clone}}">
      <meta_attributes id="{{metaSet}}">
{{#each meta}}
        <nvpair id="{{id}}" name="{{name}}" value="{{value}}"/>
{{/each}}
      </meta_attributes>
      <primitive id="{{id}}" class="ocf" provider="linbit" type="{{type}}">
        <instance_attributes id="{{paramSet}}">
{{#each params}}
          <nvpair id="{{id}}" name="{{name}}" value="{{value}}"/>
{{/each}}
        </instance_attributes>
        <operations>
{{#each operations}}
          <op id="{{id}}" name="{{name}}" interval="{{interval}}" timeout="{{timeout}}"{{#if role}} role="{{role}}"{{/if}}/>
{{/each}}
        </operations>
      </primitive>
    </clone>
{{/each}}
{{#each pings}}
{{! Counts how many of the ping addresses each node can reach. }}
    <clone id="{{clone}}">
      <primitive id="{{id}}" class="ocf" provider="pacemaker" type="{{type}}">
        <instance_attributes id="{{paramSet}}">
{{#each params}}
          <nvpair id="{{id}}" name="{{name}}" value="{{value}}"/>
{{/each}}
        </instance_attributes>
        <operations>
{{#each operations}}
          <op id="{{id}}" name="{{name}}" interval="{{interval}}" timeout="{{timeout}}"/>
{{/each}}
        </operations>
      </primitive>
    </clone>
{{/each}}
  </resources>
  <constraints>
{{#each fences}}
{{#if keptOff}}
    <rsc_location id="{{keptOff}}" rsc="{{id}}" node="{{node}}" score="-INFINITY"/>
{{/if}}
{{/each}}
{{#each network}}
{{! The network services start after the shared data is attached, on the same node. When everything stops, they stop after the database. }}
    <rsc_order id="{{afterData}}" kind="Mandatory" first="{{data}}" first-action="start" then="{{id}}" then-action="start"/>
    <rsc_colocation id="{{withData}}" score="INFINITY" rsc="{{id}}" with-rsc="{{data}}"/>
    <rsc_order id="{{stopsLast}}" kind="Optional" first="{{database}}" first-action="stop" then="{{id}}" then-action="stop" symmetrical="false"/>
{{/each}}
{{#each addresses}}
{{! A further address runs where the main one is. When everything starts, it starts before the network services. }}
    <rsc_colocation id="{{withVip}}" score="INFINITY" rsc="{{id}}" with-rsc="{{vip}}"/>
    <rsc_order id="{{beforeNetwork}}" kind="Optional" first="{{id}}" first-action="start" then="{{services}}" then-action="start"/>
{{/each}}
{{#each databaseOrders}}
{{! PostgreSQL listens only on the addresses that exist when it starts. }}
    <rsc_order id="{{id}}" kind="Optional" first="{{first}}" first-action="start" then="{{next}}" then-action="start"/>
{{/each}}
{{#each units}}
{{#each unitOrders}}
    <rsc_order id="{{id}}" kind="{{kind}}" first="{{first}}" first-action="start" then="{{next}}" then-action="start"/>
{{/each}}
    <rsc_colocation id="{{withXcat}}" score="INFINITY" rsc="{{id}}" with-rsc="{{with}}"/>
{{/each}}
{{! The storage is started or promoted before the group starts, and stopped or demoted after the group stops. }}
{{#each orders}}
    <rsc_order id="{{id}}" kind="Mandatory" first="{{first}}" first-action="{{firstAction}}" then="{{next}}" then-action="start"/>
{{/each}}
{{! The group runs on the node where the storage is started or promoted. The role is called Master if the CIB's schema is older than
    pacemaker-3.7; see validate-with in the first line of cibadmin --query. }}
{{#each colocations}}
{{#if plain}}
    <rsc_colocation id="{{id}}" score="INFINITY" rsc="{{resource}}" with-rsc="{{with}}"/>
{{/if}}
{{#if promoted}}
    <rsc_colocation id="{{id}}" score="INFINITY" rsc="{{resource}}" rsc-role="Started" with-rsc="{{with}}" with-rsc-role="{{promotedRole}}"/>
{{/if}}
{{/each}}
{{! Bans the group, and its probes, from nodes that are not set up: xcatd would start there with a local database. }}
{{#each locations}}
    <rsc_location id="{{id}}" rsc="{{resource}}" node="{{node}}" score="-INFINITY" resource-discovery="never"/>
{{/each}}
{{! The preferred node. The score is lower than the stickiness, so the group does not fail back automatically. }}
{{#each preferences}}
    <rsc_location id="{{id}}" rsc="{{resource}}" node="{{node}}" score="{{score}}"/>
{{/each}}
{{! Prefers the node that reaches more ping addresses. If no node reaches any, the group stays where it is. }}
{{#each connectivities}}
    <rsc_location id="{{id}}" rsc="{{resource}}">
      <rule id="{{id}}-rule" score-attribute="{{attribute}}">
        <expression id="{{id}}-rule-expression" attribute="{{attribute}}" operation="defined"/>
      </rule>
    </rsc_location>
{{/each}}
  </constraints>
{{#if levels}}
{{! Each fencing level asks fence-xcatha before its devices fence the node. }}
  <fencing-topology>
{{#each levels}}
    <fencing-level id="{{id}}" index="{{index}}" {{by}}="{{target}}" devices="{{devices}}"/>
{{/each}}
  </fencing-topology>
{{/if}}
</configuration>
