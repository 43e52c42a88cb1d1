{{! Configuration of the xCAT management node as a part of the CIB: cibadmin --modify --allow-create --xml-file FILE.
    A shape, filled by xcatha-setup. Notes like this one are not written out: they would be stored in the cluster.
    cibadmin merges by id: it adds what is missing, sets what is named here, and takes nothing away. }}
<configuration>
{{#if properties}}
{{! stonith-enabled=false only when it was asked for: two nodes may then both work on the shared data. With load-threshold
    a takeover is not slowed down because a node is busy; with transition-delay it does not lose a second at every other power cut. }}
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
{{! What makes sure that a node is off; it never runs on that node itself. fence-xcatha fences nobody: it decides whether the others may. }}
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
      <operations>
{{#each operations}}
        <op id="{{id}}" name="{{name}}" interval="{{interval}}" timeout="{{timeout}}"/>
{{/each}}
      </operations>
    </primitive>
{{/each}}
{{#each network}}
{{! DNS, DHCP and the like, by the agent that runs xcatd too. They stand beside the group, so that they wait neither for the database
    nor for xcatd, and that what dies is restarted alone. }}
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
{{! All on one node, started in this order, stopped in reverse. }}
    <group id="{{group}}">
{{! The group stays where it is when the other node comes back (resource-stickiness), moves after some failures in place
    (migration-threshold), and forgets them in time (failure-timeout). }}
      <meta_attributes id="{{metaSet}}">
{{#each meta}}
        <nvpair id="{{id}}" name="{{name}}" value="{{value}}"/>
{{/each}}
      </meta_attributes>
{{#each members}}
      <primitive id="{{id}}" class="{{class}}" provider="{{provider}}" type="{{type}}">
{{#if params}}
{{! What this site has decided; whatever is not named here is the agent's default. }}
        <instance_attributes id="{{paramSet}}">
{{#each params}}
          <nvpair id="{{id}}" name="{{name}}" value="{{value}}"/>
{{/each}}
        </instance_attributes>
{{/if}}
        <operations>
{{! How long each action may take: the agent's own times; a stop that takes longer gets its node fenced. The second monitor
    asks the service itself (OCF_CHECK_LEVEL). }}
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
{{#each pings}}
{{! Counts on each node which addresses of the network it reaches. }}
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
{{! They start as soon as the data is here, run where it is, and where all stops, they stop last, just before the data goes. }}
    <rsc_order id="{{afterData}}" kind="Mandatory" first="{{data}}" first-action="start" then="{{id}}" then-action="start"/>
    <rsc_colocation id="{{withData}}" score="INFINITY" rsc="{{id}}" with-rsc="{{data}}"/>
    <rsc_order id="{{stopsLast}}" kind="Optional" first="{{database}}" first-action="stop" then="{{id}}" then-action="stop" symmetrical="false"/>
{{/each}}
{{! The storage is there (started, or promoted) before the group starts, and leaves after it. }}
{{#each orders}}
    <rsc_order id="{{id}}" kind="Mandatory" first="{{first}}" first-action="{{firstAction}}" then="{{next}}" then-action="start"/>
{{/each}}
{{! The group runs where the storage is (promoted). The role is called Master where the CIB's schema is older than
    pacemaker-3.7; see validate-with in the first line of cibadmin --query. }}
{{#each colocations}}
{{#if plain}}
    <rsc_colocation id="{{id}}" score="INFINITY" rsc="{{resource}}" with-rsc="{{with}}"/>
{{/if}}
{{#if promoted}}
    <rsc_colocation id="{{id}}" score="INFINITY" rsc="{{resource}}" rsc-role="Started" with-rsc="{{with}}" with-rsc-role="{{promotedRole}}"/>
{{/if}}
{{/each}}
{{! Never on a node that was not set up for it: xcatd would come up there on tables of its own. No probes there either. }}
{{#each locations}}
    <rsc_location id="{{id}}" rsc="{{resource}}" node="{{node}}" score="-INFINITY" resource-discovery="never"/>
{{/each}}
{{! The preferred node: weaker than the stickiness, so the group does not move back by itself. }}
{{#each preferences}}
    <rsc_location id="{{id}}" rsc="{{resource}}" node="{{node}}" score="{{score}}"/>
{{/each}}
{{! Rather where more of the network is reached. Where no node reaches anything it stays. }}
{{#each connectivities}}
    <rsc_location id="{{id}}" rsc="{{resource}}">
      <rule id="{{id}}-rule" score-attribute="{{attribute}}">
        <expression id="{{id}}-rule-expression" attribute="{{attribute}}" operation="defined"/>
      </rule>
    </rsc_location>
{{/each}}
  </constraints>
{{#if levels}}
{{! Before a device fences a node, fence-xcatha is asked. }}
  <fencing-topology>
{{#each levels}}
    <fencing-level id="{{id}}" index="{{index}}" {{by}}="{{target}}" devices="{{devices}}"/>
{{/each}}
  </fencing-topology>
{{/if}}
</configuration>
