<pacemaker-result api-version="2.25" request="crm_mon -1 --output-as=xml --inactive --fence-history=2">
  <pacemakerd sys_from="pacemakerd" state="running" last_updated="2026-11-25 04:06:19Z"/>
  <summary>
    <stack type="corosync"/>
    <current_dc present="true" version="2.1.5-a3f44794f94" name="mn2" id="2" with_quorum="true" mixed_version="false"/>
    <last_update time="Wed Nov 25 04:06:19 2026"/>
    <last_change time="Wed Nov 25 04:05:31 2026" user="root" client="crm_resource" origin="mn1"/>
    <nodes_configured number="2"/>
    <resources_configured number="6" disabled="0" blocked="0"/>
    <cluster_options stonith-enabled="true" symmetric-cluster="true" no-quorum-policy="stop" maintenance-mode="false" stop-all-resources="false" stonith-timeout-ms="60000" priority-fencing-delay-ms="0"/>
  </summary>
  <nodes>
    <node name="mn1" id="1" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="3.16.1" shutdown="false" expected_up="true" is_dc="false" resources_running="1" type="member"/>
    <node name="mn2" id="2" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="3.16.1" shutdown="false" expected_up="true" is_dc="true" resources_running="5" type="member"/>
  </nodes>
  <resources>
    <resource id="fence-mn1" resource_agent="stonith:fence_lab" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
      <node name="mn2" id="2" cached="true"/>
    </resource>
    <resource id="fence-mn2" resource_agent="stonith:fence_lab" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
      <node name="mn1" id="1" cached="true"/>
    </resource>
    <group id="g-xcat" number_resources="4" managed="true" disabled="false">
      <resource id="xcat-vip" resource_agent="ocf:xcat:xcat-vip" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="mn2" id="2" cached="true"/>
      </resource>
      <resource id="xcat-shareddata" resource_agent="ocf:xcat:xcat-shareddata" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="mn2" id="2" cached="true"/>
      </resource>
      <resource id="xcat-db" resource_agent="ocf:xcat:xcat-db" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="mn2" id="2" cached="true"/>
      </resource>
      <resource id="xcat-services" resource_agent="ocf:xcat:xcat-services" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="mn2" id="2" cached="true"/>
      </resource>
    </group>
  </resources>
  <node_history>
    <node name="mn2">
      <resource_history id="fence-mn1" orphan="false" migration-threshold="1000000">
        <operation_history call="10" task="start" rc="0" rc_text="ok" last-rc-change="Wed Nov 25 04:02:56 2026" exec-time="107ms" queue-time="0ms"/>
        <operation_history call="11" task="monitor" rc="0" rc_text="ok" interval="60000ms" last-rc-change="Wed Nov 25 04:02:56 2026" exec-time="43ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="xcat-vip" orphan="false" migration-threshold="3">
        <operation_history call="28" task="start" rc="0" rc_text="ok" last-rc-change="Wed Nov 25 04:05:33 2026" exec-time="1164ms" queue-time="0ms"/>
        <operation_history call="29" task="monitor" rc="0" rc_text="ok" interval="60000ms" last-rc-change="Wed Nov 25 04:05:35 2026" exec-time="1073ms" queue-time="0ms"/>
        <operation_history call="30" task="monitor" rc="0" rc_text="ok" interval="10000ms" last-rc-change="Wed Nov 25 04:05:36 2026" exec-time="37ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="xcat-shareddata" orphan="false" migration-threshold="3">
        <operation_history call="31" task="start" rc="0" rc_text="ok" last-rc-change="Wed Nov 25 04:05:36 2026" exec-time="121ms" queue-time="0ms"/>
        <operation_history call="32" task="monitor" rc="0" rc_text="ok" interval="60000ms" last-rc-change="Wed Nov 25 04:05:36 2026" exec-time="58ms" queue-time="0ms"/>
        <operation_history call="33" task="monitor" rc="0" rc_text="ok" interval="10000ms" last-rc-change="Wed Nov 25 04:05:36 2026" exec-time="64ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="xcat-db" orphan="false" migration-threshold="3">
        <operation_history call="34" task="start" rc="0" rc_text="ok" last-rc-change="Wed Nov 25 04:05:36 2026" exec-time="102ms" queue-time="0ms"/>
        <operation_history call="35" task="monitor" rc="0" rc_text="ok" interval="60000ms" last-rc-change="Wed Nov 25 04:05:36 2026" exec-time="83ms" queue-time="0ms"/>
        <operation_history call="36" task="monitor" rc="0" rc_text="ok" interval="20000ms" last-rc-change="Wed Nov 25 04:05:36 2026" exec-time="62ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="xcat-services" orphan="false" migration-threshold="3">
        <operation_history call="37" task="start" rc="0" rc_text="ok" last-rc-change="Wed Nov 25 04:05:36 2026" exec-time="9534ms" queue-time="0ms"/>
        <operation_history call="38" task="monitor" rc="0" rc_text="ok" interval="60000ms" last-rc-change="Wed Nov 25 04:05:46 2026" exec-time="911ms" queue-time="0ms"/>
        <operation_history call="39" task="monitor" rc="0" rc_text="ok" interval="20000ms" last-rc-change="Wed Nov 25 04:05:47 2026" exec-time="150ms" queue-time="0ms"/>
        <operation_history call="39" task="monitor" rc="190" rc_text="OCF_DEGRADED" interval="20000ms" last-rc-change="Wed Nov 25 04:06:07 2026" exec-time="0ms" queue-time="0ms"/>
      </resource_history>
    </node>
    <node name="mn1">
      <resource_history id="fence-mn2" orphan="false" migration-threshold="1000000">
        <operation_history call="10" task="start" rc="0" rc_text="ok" last-rc-change="Wed Nov 25 04:02:56 2026" exec-time="92ms" queue-time="0ms"/>
        <operation_history call="11" task="monitor" rc="0" rc_text="ok" interval="60000ms" last-rc-change="Wed Nov 25 04:02:56 2026" exec-time="53ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="xcat-vip" orphan="false" migration-threshold="3">
        <operation_history call="17" task="monitor" rc="0" rc_text="ok" interval="60000ms" last-rc-change="Wed Nov 25 04:04:17 2026" exec-time="1058ms" queue-time="0ms"/>
        <operation_history call="18" task="monitor" rc="0" rc_text="ok" interval="10000ms" last-rc-change="Wed Nov 25 04:04:18 2026" exec-time="22ms" queue-time="1ms"/>
        <operation_history call="51" task="stop" rc="0" rc_text="ok" last-rc-change="Wed Nov 25 04:05:33 2026" exec-time="212ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="xcat-shareddata" orphan="false" migration-threshold="3">
        <operation_history call="24" task="monitor" rc="0" rc_text="ok" interval="60000ms" last-rc-change="Wed Nov 25 04:04:18 2026" exec-time="48ms" queue-time="0ms"/>
        <operation_history call="25" task="monitor" rc="0" rc_text="ok" interval="10000ms" last-rc-change="Wed Nov 25 04:04:18 2026" exec-time="29ms" queue-time="0ms"/>
        <operation_history call="48" task="stop" rc="0" rc_text="ok" last-rc-change="Wed Nov 25 04:05:33 2026" exec-time="141ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="xcat-db" orphan="false" migration-threshold="3">
        <operation_history call="31" task="monitor" rc="0" rc_text="ok" interval="60000ms" last-rc-change="Wed Nov 25 04:04:19 2026" exec-time="43ms" queue-time="0ms"/>
        <operation_history call="32" task="monitor" rc="0" rc_text="ok" interval="20000ms" last-rc-change="Wed Nov 25 04:04:19 2026" exec-time="36ms" queue-time="0ms"/>
        <operation_history call="45" task="stop" rc="0" rc_text="ok" last-rc-change="Wed Nov 25 04:05:33 2026" exec-time="35ms" queue-time="1ms"/>
      </resource_history>
      <resource_history id="xcat-services" orphan="false" migration-threshold="3">
        <operation_history call="38" task="monitor" rc="0" rc_text="ok" interval="60000ms" last-rc-change="Wed Nov 25 04:04:27 2026" exec-time="488ms" queue-time="0ms"/>
        <operation_history call="39" task="monitor" rc="0" rc_text="ok" interval="20000ms" last-rc-change="Wed Nov 25 04:04:28 2026" exec-time="43ms" queue-time="0ms"/>
        <operation_history call="42" task="stop" rc="0" rc_text="ok" last-rc-change="Wed Nov 25 04:05:31 2026" exec-time="2292ms" queue-time="0ms"/>
      </resource_history>
    </node>
  </node_history>
  <failures>
    <failure op_key="xcat-services_monitor_20000" node="mn2" exitstatus="OCF_DEGRADED" exitreason="http: unit apache2 has no process [service-degraded]" exitcode="190" call="39" status="complete" last-rc-change="2026-11-25 04:06:07Z" queued="0" exec="0" interval="20000" task="monitor"/>
  </failures>
  <bans>
    <ban id="cli-ban-g-xcat-on-mn1" resource="g-xcat" node="mn1" weight="-1000000" promoted-only="false" master_only="false"/>
    <ban id="fence-mn2-elsewhere" resource="fence-mn2" node="mn2" weight="-1000000" promoted-only="false" master_only="false"/>
    <ban id="fence-mn1-elsewhere" resource="fence-mn1" node="mn1" weight="-1000000" promoted-only="false" master_only="false"/>
  </bans>
  <status code="0" message="OK"/>
</pacemaker-result>
