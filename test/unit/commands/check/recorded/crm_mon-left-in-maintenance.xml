<pacemaker-result api-version="2.25" request="crm_mon -1 --output-as=xml --inactive --fence-history=2">
  <pacemakerd sys_from="pacemakerd" state="running" last_updated="2026-12-30 07:56:52Z"/>
  <summary>
    <stack type="corosync"/>
    <current_dc present="true" version="2.1.5-a3f44794f94" name="mn2" id="2" with_quorum="true" mixed_version="false"/>
    <last_update time="Wed Dec 30 07:56:53 2026"/>
    <last_change time="Wed Dec 30 07:56:39 2026" user="root" client="crm_attribute" origin="mn1"/>
    <nodes_configured number="2"/>
    <resources_configured number="7" disabled="0" blocked="0"/>
    <cluster_options stonith-enabled="true" symmetric-cluster="true" no-quorum-policy="stop" maintenance-mode="true" stop-all-resources="false" stonith-timeout-ms="60000" priority-fencing-delay-ms="0"/>
  </summary>
  <nodes>
    <node name="mn1" id="1" online="false" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" shutdown="false" expected_up="false" is_dc="false" resources_running="6" type="member"/>
    <node name="mn2" id="2" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="3.16.1" shutdown="false" expected_up="true" is_dc="true" resources_running="1" type="member"/>
  </nodes>
  <resources>
    <resource id="fence-mn1" resource_agent="stonith:fence_lab" role="Started" active="true" orphaned="false" blocked="false" managed="false" failed="false" failure_ignored="false" nodes_running_on="1">
      <node name="mn2" id="2" cached="true"/>
    </resource>
    <resource id="fence-mn2" resource_agent="stonith:fence_lab" role="Started" active="true" orphaned="false" blocked="false" managed="false" failed="false" failure_ignored="false" nodes_running_on="1">
      <node name="mn1" id="1" cached="false"/>
    </resource>
    <resource id="xcat-network" resource_agent="ocf:xcat:xcat-services" role="Started" active="true" orphaned="false" blocked="false" managed="false" failed="false" failure_ignored="false" nodes_running_on="1">
      <node name="mn1" id="1" cached="false"/>
    </resource>
  </resources>
  <node_attributes>
    <node name="mn2">
      <attribute name="xcatha-ready" value="yes"/>
    </node>
  </node_attributes>
  <node_history>
    <node name="mn2">
      <resource_history id="fence-mn1" orphan="false" migration-threshold="1000000">
        <operation_history call="10" task="start" rc="0" rc_text="ok" last-rc-change="Wed Dec 30 07:53:52 2026" exec-time="66ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="xcat-vip" orphan="false" migration-threshold="3">
        <operation_history call="39" task="stop" rc="0" rc_text="ok" last-rc-change="Wed Dec 30 07:56:02 2026" exec-time="200ms" queue-time="0ms"/>
      </resource_history>
    </node>
  </node_history>
  <bans>
    <ban id="fence-mn2-elsewhere" resource="fence-mn2" node="mn2" weight="-1000000" promoted-only="false" master_only="false"/>
    <ban id="fence-mn1-elsewhere" resource="fence-mn1" node="mn1" weight="-1000000" promoted-only="false" master_only="false"/>
  </bans>
  <status code="0" message="OK"/>
</pacemaker-result>
