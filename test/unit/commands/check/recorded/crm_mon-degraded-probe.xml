<pacemaker-result api-version="2.25" request="crm_mon -1 --output-as=xml --inactive --fence-history=2">
  <pacemakerd sys_from="pacemakerd" state="running" last_updated="2026-12-30 07:51:28Z"/>
  <summary>
    <stack type="corosync"/>
    <current_dc present="true" version="2.1.5-a3f44794f94" name="mn1" id="1" with_quorum="true" mixed_version="false"/>
    <last_update time="Wed Dec 30 07:51:29 2026"/>
    <last_change time="Wed Dec 30 07:50:21 2026" user="hacluster" client="crmd" origin="mn2"/>
    <nodes_configured number="2"/>
    <resources_configured number="7" disabled="0" blocked="0"/>
    <cluster_options stonith-enabled="true" symmetric-cluster="true" no-quorum-policy="stop" maintenance-mode="false" stop-all-resources="false" stonith-timeout-ms="60000" priority-fencing-delay-ms="0"/>
  </summary>
  <nodes>
    <node name="mn1" id="1" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="3.16.1" shutdown="false" expected_up="true" is_dc="true" resources_running="1" type="member"/>
    <node name="mn2" id="2" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="3.16.1" shutdown="false" expected_up="true" is_dc="false" resources_running="6" type="member"/>
  </nodes>
  <resources>
    <resource id="fence-mn1" resource_agent="stonith:fence_lab" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
      <node name="mn2" id="2" cached="true"/>
    </resource>
    <resource id="fence-mn2" resource_agent="stonith:fence_lab" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
      <node name="mn1" id="1" cached="true"/>
    </resource>
    <resource id="xcat-network" resource_agent="ocf:xcat:xcat-services" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
      <node name="mn2" id="2" cached="true"/>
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
  <node_attributes>
    <node name="mn1">
      <attribute name="xcatha-ready" value="yes"/>
    </node>
  </node_attributes>
  <node_history>
    <node name="mn1">
      <resource_history id="fence-mn2" orphan="false" migration-threshold="1000000">
        <operation_history call="10" task="start" rc="0" rc_text="ok" last-rc-change="Wed Dec 30 07:48:28 2026" exec-time="86ms" queue-time="0ms"/>
        <operation_history call="11" task="monitor" rc="0" rc_text="ok" interval="60000ms" last-rc-change="Wed Dec 30 07:48:28 2026" exec-time="31ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="xcat-network" orphan="false" migration-threshold="3">
        <operation_history call="29" task="monitor" rc="0" rc_text="ok" interval="60000ms" last-rc-change="Wed Dec 30 07:48:59 2026" exec-time="85ms" queue-time="0ms"/>
        <operation_history call="30" task="monitor" rc="0" rc_text="ok" interval="5000ms" last-rc-change="Wed Dec 30 07:48:59 2026" exec-time="26ms" queue-time="0ms"/>
        <operation_history call="55" task="stop" rc="0" rc_text="ok" last-rc-change="Wed Dec 30 07:49:37 2026" exec-time="767ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="xcat-vip" orphan="false" migration-threshold="3">
        <operation_history call="21" task="monitor" rc="0" rc_text="ok" interval="60000ms" last-rc-change="Wed Dec 30 07:48:57 2026" exec-time="39ms" queue-time="0ms"/>
        <operation_history call="22" task="monitor" rc="0" rc_text="ok" interval="10000ms" last-rc-change="Wed Dec 30 07:48:57 2026" exec-time="25ms" queue-time="0ms"/>
        <operation_history call="61" task="stop" rc="0" rc_text="ok" last-rc-change="Wed Dec 30 07:49:38 2026" exec-time="168ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="xcat-shareddata" orphan="false" migration-threshold="3">
        <operation_history call="31" task="monitor" rc="0" rc_text="ok" interval="60000ms" last-rc-change="Wed Dec 30 07:48:59 2026" exec-time="86ms" queue-time="0ms"/>
        <operation_history call="32" task="monitor" rc="0" rc_text="ok" interval="10000ms" last-rc-change="Wed Dec 30 07:48:59 2026" exec-time="25ms" queue-time="0ms"/>
        <operation_history call="58" task="stop" rc="0" rc_text="ok" last-rc-change="Wed Dec 30 07:49:38 2026" exec-time="260ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="xcat-db" orphan="false" migration-threshold="3">
        <operation_history call="38" task="monitor" rc="0" rc_text="ok" interval="60000ms" last-rc-change="Wed Dec 30 07:48:59 2026" exec-time="44ms" queue-time="0ms"/>
        <operation_history call="39" task="monitor" rc="0" rc_text="ok" interval="5000ms" last-rc-change="Wed Dec 30 07:48:59 2026" exec-time="34ms" queue-time="0ms"/>
        <operation_history call="52" task="stop" rc="0" rc_text="ok" last-rc-change="Wed Dec 30 07:49:37 2026" exec-time="39ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="xcat-services" orphan="false" migration-threshold="3">
        <operation_history call="45" task="monitor" rc="0" rc_text="ok" interval="60000ms" last-rc-change="Wed Dec 30 07:49:17 2026" exec-time="712ms" queue-time="0ms"/>
        <operation_history call="46" task="monitor" rc="0" rc_text="ok" interval="5000ms" last-rc-change="Wed Dec 30 07:49:17 2026" exec-time="99ms" queue-time="0ms"/>
        <operation_history call="49" task="stop" rc="0" rc_text="ok" last-rc-change="Wed Dec 30 07:49:36 2026" exec-time="656ms" queue-time="0ms"/>
      </resource_history>
    </node>
    <node name="mn2">
      <resource_history id="fence-mn1" orphan="false" migration-threshold="1000000">
        <operation_history call="10" task="start" rc="0" rc_text="ok" last-rc-change="Wed Dec 30 07:48:28 2026" exec-time="67ms" queue-time="0ms"/>
        <operation_history call="11" task="monitor" rc="0" rc_text="ok" interval="60000ms" last-rc-change="Wed Dec 30 07:48:28 2026" exec-time="34ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="xcat-vip" orphan="false" migration-threshold="3">
        <operation_history call="32" task="start" rc="0" rc_text="ok" last-rc-change="Wed Dec 30 07:49:38 2026" exec-time="320ms" queue-time="0ms"/>
        <operation_history call="33" task="monitor" rc="0" rc_text="ok" interval="60000ms" last-rc-change="Wed Dec 30 07:49:39 2026" exec-time="59ms" queue-time="0ms"/>
        <operation_history call="34" task="monitor" rc="0" rc_text="ok" interval="10000ms" last-rc-change="Wed Dec 30 07:49:39 2026" exec-time="52ms" queue-time="36ms"/>
      </resource_history>
      <resource_history id="xcat-shareddata" orphan="false" migration-threshold="3">
        <operation_history call="35" task="start" rc="0" rc_text="ok" last-rc-change="Wed Dec 30 07:49:39 2026" exec-time="334ms" queue-time="0ms"/>
        <operation_history call="36" task="monitor" rc="0" rc_text="ok" interval="60000ms" last-rc-change="Wed Dec 30 07:49:39 2026" exec-time="212ms" queue-time="0ms"/>
        <operation_history call="37" task="monitor" rc="0" rc_text="ok" interval="10000ms" last-rc-change="Wed Dec 30 07:49:39 2026" exec-time="115ms" queue-time="185ms"/>
      </resource_history>
      <resource_history id="xcat-db" orphan="false" migration-threshold="3">
        <operation_history call="39" task="start" rc="0" rc_text="ok" last-rc-change="Wed Dec 30 07:49:39 2026" exec-time="143ms" queue-time="0ms"/>
        <operation_history call="40" task="monitor" rc="0" rc_text="ok" interval="60000ms" last-rc-change="Wed Dec 30 07:49:39 2026" exec-time="148ms" queue-time="0ms"/>
        <operation_history call="41" task="monitor" rc="0" rc_text="ok" interval="5000ms" last-rc-change="Wed Dec 30 07:49:39 2026" exec-time="168ms" queue-time="129ms"/>
      </resource_history>
      <resource_history id="xcat-services" orphan="false" migration-threshold="3">
        <operation_history call="42" task="start" rc="0" rc_text="ok" last-rc-change="Wed Dec 30 07:49:39 2026" exec-time="6428ms" queue-time="5ms"/>
        <operation_history call="45" task="monitor" rc="0" rc_text="ok" interval="60000ms" last-rc-change="Wed Dec 30 07:49:46 2026" exec-time="740ms" queue-time="0ms"/>
        <operation_history call="46" task="monitor" rc="0" rc_text="ok" interval="5000ms" last-rc-change="Wed Dec 30 07:49:47 2026" exec-time="53ms" queue-time="729ms"/>
      </resource_history>
      <resource_history id="xcat-network" orphan="false" migration-threshold="3">
        <operation_history call="62" task="probe" rc="190" rc_text="OCF_DEGRADED" last-rc-change="Wed Dec 30 07:50:21 2026" exec-time="241ms" queue-time="0ms"/>
        <operation_history call="62" task="probe" rc="190" rc_text="OCF_DEGRADED" last-rc-change="Wed Dec 30 07:50:21 2026" exec-time="241ms" queue-time="0ms"/>
        <operation_history call="63" task="monitor" rc="0" rc_text="ok" interval="60000ms" last-rc-change="Wed Dec 30 07:50:21 2026" exec-time="281ms" queue-time="0ms"/>
        <operation_history call="64" task="monitor" rc="0" rc_text="ok" interval="5000ms" last-rc-change="Wed Dec 30 07:50:22 2026" exec-time="136ms" queue-time="263ms"/>
      </resource_history>
    </node>
  </node_history>
  <failures>
    <failure op_key="xcat-network_monitor_0" node="mn2" exitstatus="OCF_DEGRADED" exitreason="[config-replaced] dhcpd&amp;apos;s edit is kept in /shared/xcat/.xcatha/kept/dhcpd-2026-12-30T07-49-41-639Z; delete that to end this noti" exitcode="190" call="62" status="complete" last-rc-change="2026-12-30 07:50:21Z" queued="0" exec="241" interval="0" task="monitor"/>
  </failures>
  <bans>
    <ban id="fence-mn2-elsewhere" resource="fence-mn2" node="mn2" weight="-1000000" promoted-only="false" master_only="false"/>
    <ban id="fence-mn1-elsewhere" resource="fence-mn1" node="mn1" weight="-1000000" promoted-only="false" master_only="false"/>
  </bans>
  <status code="0" message="OK"/>
</pacemaker-result>
