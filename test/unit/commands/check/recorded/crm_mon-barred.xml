<pacemaker-result api-version="2.25" request="crm_mon -1 --output-as=xml --inactive">
  <pacemakerd sys_from="pacemakerd" state="running" last_updated="2026-12-17 22:20:24Z"/>
  <summary>
    <stack type="corosync"/>
    <current_dc present="true" version="2.1.5-a3f44794f94" name="mn2" id="2" with_quorum="true" mixed_version="false"/>
    <last_update time="Thu Dec 17 22:20:25 2026"/>
    <last_change time="Thu Dec 17 22:19:35 2026" user="root" client="cibadmin" origin="mn2"/>
    <nodes_configured number="2"/>
    <resources_configured number="7" disabled="0" blocked="0"/>
    <cluster_options stonith-enabled="true" symmetric-cluster="true" no-quorum-policy="stop" maintenance-mode="false" stop-all-resources="false" stonith-timeout-ms="60000" priority-fencing-delay-ms="0"/>
  </summary>
  <nodes>
    <node name="mn1" id="1" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="3.16.1" shutdown="false" expected_up="true" is_dc="false" resources_running="1" type="member"/>
    <node name="mn2" id="2" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="3.16.1" shutdown="false" expected_up="true" is_dc="true" resources_running="1" type="member"/>
  </nodes>
  <resources>
    <resource id="fence-mn1" resource_agent="stonith:fence_lab" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
      <node name="mn2" id="2" cached="true"/>
    </resource>
    <resource id="fence-mn2" resource_agent="stonith:fence_lab" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
      <node name="mn1" id="1" cached="true"/>
    </resource>
    <resource id="xcat-network" resource_agent="ocf:xcat:xcat-services" role="Stopped" active="false" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="0"/>
    <group id="g-xcat" number_resources="4" managed="true" disabled="false">
      <resource id="xcat-vip" resource_agent="ocf:xcat:xcat-vip" role="Stopped" active="false" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="0"/>
      <resource id="xcat-shareddata" resource_agent="ocf:xcat:xcat-shareddata" role="Stopped" active="false" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="0"/>
      <resource id="xcat-db" resource_agent="ocf:xcat:xcat-db" role="Stopped" active="false" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="0"/>
      <resource id="xcat-services" resource_agent="ocf:xcat:xcat-services" role="Stopped" active="false" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="0"/>
    </group>
  </resources>
  <node_history>
    <node name="mn2">
      <resource_history id="fence-mn1" orphan="false" migration-threshold="1000000">
        <operation_history call="10" task="start" rc="0" rc_text="ok" last-rc-change="Thu Dec 17 22:17:52 2026" exec-time="87ms" queue-time="0ms"/>
        <operation_history call="11" task="monitor" rc="0" rc_text="ok" interval="60000ms" last-rc-change="Thu Dec 17 22:17:52 2026" exec-time="75ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="xcat-vip" orphan="false" migration-threshold="3" fail-count="1000000" last-failure="Thu Dec 17 22:20:19 2026">
        <operation_history call="32" task="start" rc="1" rc_text="error" last-rc-change="Thu Dec 17 22:20:19 2026" exec-time="52ms" queue-time="0ms"/>
        <operation_history call="33" task="stop" rc="0" rc_text="ok" last-rc-change="Thu Dec 17 22:20:19 2026" exec-time="50ms" queue-time="0ms"/>
      </resource_history>
    </node>
    <node name="mn1">
      <resource_history id="fence-mn2" orphan="false" migration-threshold="1000000">
        <operation_history call="10" task="start" rc="0" rc_text="ok" last-rc-change="Thu Dec 17 22:17:52 2026" exec-time="137ms" queue-time="0ms"/>
        <operation_history call="11" task="monitor" rc="0" rc_text="ok" interval="60000ms" last-rc-change="Thu Dec 17 22:17:53 2026" exec-time="53ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="xcat-network" orphan="false" migration-threshold="3">
        <operation_history call="29" task="monitor" rc="0" rc_text="ok" interval="60000ms" last-rc-change="Thu Dec 17 22:19:39 2026" exec-time="25ms" queue-time="0ms"/>
        <operation_history call="30" task="monitor" rc="0" rc_text="ok" interval="20000ms" last-rc-change="Thu Dec 17 22:19:39 2026" exec-time="23ms" queue-time="0ms"/>
        <operation_history call="55" task="stop" rc="0" rc_text="ok" last-rc-change="Thu Dec 17 22:20:18 2026" exec-time="217ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="xcat-vip" orphan="false" migration-threshold="3" fail-count="1000000" last-failure="Thu Dec 17 22:20:19 2026">
        <operation_history call="21" task="monitor" rc="0" rc_text="ok" interval="60000ms" last-rc-change="Thu Dec 17 22:19:37 2026" exec-time="37ms" queue-time="0ms"/>
        <operation_history call="22" task="monitor" rc="0" rc_text="ok" interval="10000ms" last-rc-change="Thu Dec 17 22:19:38 2026" exec-time="36ms" queue-time="0ms"/>
        <operation_history call="62" task="start" rc="1" rc_text="error" last-rc-change="Thu Dec 17 22:20:19 2026" exec-time="41ms" queue-time="0ms"/>
        <operation_history call="63" task="stop" rc="0" rc_text="ok" last-rc-change="Thu Dec 17 22:20:19 2026" exec-time="47ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="xcat-shareddata" orphan="false" migration-threshold="3">
        <operation_history call="31" task="monitor" rc="0" rc_text="ok" interval="60000ms" last-rc-change="Thu Dec 17 22:19:39 2026" exec-time="58ms" queue-time="0ms"/>
        <operation_history call="32" task="monitor" rc="0" rc_text="ok" interval="10000ms" last-rc-change="Thu Dec 17 22:19:39 2026" exec-time="40ms" queue-time="0ms"/>
        <operation_history call="58" task="stop" rc="0" rc_text="ok" last-rc-change="Thu Dec 17 22:20:18 2026" exec-time="88ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="xcat-db" orphan="false" migration-threshold="3">
        <operation_history call="38" task="monitor" rc="0" rc_text="ok" interval="60000ms" last-rc-change="Thu Dec 17 22:19:40 2026" exec-time="41ms" queue-time="0ms"/>
        <operation_history call="39" task="monitor" rc="0" rc_text="ok" interval="5000ms" last-rc-change="Thu Dec 17 22:19:40 2026" exec-time="40ms" queue-time="0ms"/>
        <operation_history call="52" task="stop" rc="0" rc_text="ok" last-rc-change="Thu Dec 17 22:20:18 2026" exec-time="18ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="xcat-services" orphan="false" migration-threshold="3">
        <operation_history call="45" task="monitor" rc="0" rc_text="ok" interval="60000ms" last-rc-change="Thu Dec 17 22:19:51 2026" exec-time="598ms" queue-time="0ms"/>
        <operation_history call="46" task="monitor" rc="0" rc_text="ok" interval="20000ms" last-rc-change="Thu Dec 17 22:19:52 2026" exec-time="177ms" queue-time="592ms"/>
        <operation_history call="49" task="stop" rc="0" rc_text="ok" last-rc-change="Thu Dec 17 22:20:18 2026" exec-time="359ms" queue-time="0ms"/>
      </resource_history>
    </node>
  </node_history>
  <failures>
    <failure op_key="xcat-vip_start_0" node="mn2" exitstatus="error" exitreason="[link-down] interface eth0 has no link; check its cable and switch" exitcode="1" call="32" status="complete" last-rc-change="2026-12-17 22:20:19Z" queued="0" exec="52" interval="0" task="start"/>
    <failure op_key="xcat-vip_start_0" node="mn1" exitstatus="error" exitreason="[link-down] interface eth0 has no link; check its cable and switch" exitcode="1" call="62" status="complete" last-rc-change="2026-12-17 22:20:19Z" queued="0" exec="41" interval="0" task="start"/>
  </failures>
  <bans>
    <ban id="fence-mn2-elsewhere" resource="fence-mn2" node="mn2" weight="-1000000" promoted-only="false" master_only="false"/>
    <ban id="fence-mn1-elsewhere" resource="fence-mn1" node="mn1" weight="-1000000" promoted-only="false" master_only="false"/>
  </bans>
  <status code="0" message="OK"/>
</pacemaker-result>
