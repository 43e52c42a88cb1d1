<pacemaker-result api-version="2.25" request="crm_mon -1 --output-as=xml --inactive --fence-history=2">
  <pacemakerd sys_from="pacemakerd" state="running" last_updated="2026-11-25 04:07:05Z"/>
  <summary>
    <stack type="corosync"/>
    <current_dc present="true" version="2.1.5-a3f44794f94" name="mn1" id="1" with_quorum="true" mixed_version="false"/>
    <last_update time="Wed Nov 25 04:07:05 2026"/>
    <last_change time="Wed Nov 25 04:06:20 2026" user="root" client="crm_resource" origin="mn1"/>
    <nodes_configured number="2"/>
    <resources_configured number="6" disabled="0" blocked="0"/>
    <cluster_options stonith-enabled="true" symmetric-cluster="true" no-quorum-policy="stop" maintenance-mode="false" stop-all-resources="false" stonith-timeout-ms="60000" priority-fencing-delay-ms="0"/>
  </summary>
  <nodes>
    <node name="mn1" id="1" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="3.16.1" shutdown="false" expected_up="true" is_dc="true" resources_running="5" type="member"/>
    <node name="mn2" id="2" online="false" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" shutdown="false" expected_up="false" is_dc="false" resources_running="0" type="member"/>
  </nodes>
  <resources>
    <resource id="fence-mn1" resource_agent="stonith:fence_lab" role="Stopped" active="false" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="0"/>
    <resource id="fence-mn2" resource_agent="stonith:fence_lab" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
      <node name="mn1" id="1" cached="true"/>
    </resource>
    <group id="g-xcat" number_resources="4" managed="true" disabled="false">
      <resource id="xcat-vip" resource_agent="ocf:xcat:xcat-vip" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="mn1" id="1" cached="true"/>
      </resource>
      <resource id="xcat-shareddata" resource_agent="ocf:xcat:xcat-shareddata" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="mn1" id="1" cached="true"/>
      </resource>
      <resource id="xcat-db" resource_agent="ocf:xcat:xcat-db" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="mn1" id="1" cached="true"/>
      </resource>
      <resource id="xcat-services" resource_agent="ocf:xcat:xcat-services" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="mn1" id="1" cached="true"/>
      </resource>
    </group>
  </resources>
  <node_history>
    <node name="mn1">
      <resource_history id="xcat-vip" orphan="false" migration-threshold="3">
        <operation_history call="52" task="start" rc="0" rc_text="ok" last-rc-change="Wed Nov 25 04:06:25 2026" exec-time="1466ms" queue-time="0ms"/>
        <operation_history call="53" task="monitor" rc="0" rc_text="ok" interval="60000ms" last-rc-change="Wed Nov 25 04:06:27 2026" exec-time="1278ms" queue-time="0ms"/>
        <operation_history call="54" task="monitor" rc="0" rc_text="ok" interval="10000ms" last-rc-change="Wed Nov 25 04:06:28 2026" exec-time="49ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="xcat-services" orphan="false" migration-threshold="3">
        <operation_history call="61" task="start" rc="0" rc_text="ok" last-rc-change="Wed Nov 25 04:06:30 2026" exec-time="10102ms" queue-time="0ms"/>
        <operation_history call="62" task="monitor" rc="0" rc_text="ok" interval="60000ms" last-rc-change="Wed Nov 25 04:06:40 2026" exec-time="656ms" queue-time="0ms"/>
        <operation_history call="63" task="monitor" rc="0" rc_text="ok" interval="20000ms" last-rc-change="Wed Nov 25 04:06:40 2026" exec-time="177ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="xcat-db" orphan="false" migration-threshold="3">
        <operation_history call="58" task="start" rc="0" rc_text="ok" last-rc-change="Wed Nov 25 04:06:29 2026" exec-time="418ms" queue-time="0ms"/>
        <operation_history call="59" task="monitor" rc="0" rc_text="ok" interval="60000ms" last-rc-change="Wed Nov 25 04:06:29 2026" exec-time="197ms" queue-time="0ms"/>
        <operation_history call="60" task="monitor" rc="0" rc_text="ok" interval="20000ms" last-rc-change="Wed Nov 25 04:06:29 2026" exec-time="49ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="fence-mn2" orphan="false" migration-threshold="1000000">
        <operation_history call="10" task="start" rc="0" rc_text="ok" last-rc-change="Wed Nov 25 04:02:56 2026" exec-time="92ms" queue-time="0ms"/>
        <operation_history call="11" task="monitor" rc="0" rc_text="ok" interval="60000ms" last-rc-change="Wed Nov 25 04:02:56 2026" exec-time="53ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="xcat-shareddata" orphan="false" migration-threshold="3">
        <operation_history call="55" task="start" rc="0" rc_text="ok" last-rc-change="Wed Nov 25 04:06:28 2026" exec-time="353ms" queue-time="0ms"/>
        <operation_history call="56" task="monitor" rc="0" rc_text="ok" interval="60000ms" last-rc-change="Wed Nov 25 04:06:28 2026" exec-time="65ms" queue-time="0ms"/>
        <operation_history call="57" task="monitor" rc="0" rc_text="ok" interval="10000ms" last-rc-change="Wed Nov 25 04:06:28 2026" exec-time="67ms" queue-time="0ms"/>
      </resource_history>
    </node>
  </node_history>
  <fence_history>
    <fence_event action="reboot" target="mn2" client="pacemaker-controld.528" origin="mn1" status="success" delegate="mn1" completed="2026-11-25 04:06:25Z"/>
  </fence_history>
  <bans>
    <ban id="fence-mn2-elsewhere" resource="fence-mn2" node="mn2" weight="-1000000" promoted-only="false" master_only="false"/>
    <ban id="fence-mn1-elsewhere" resource="fence-mn1" node="mn1" weight="-1000000" promoted-only="false" master_only="false"/>
  </bans>
  <status code="0" message="OK"/>
</pacemaker-result>
