<cib validate-with="pacemaker-3.0" epoch="10" num_updates="31" admin_epoch="0" cib-last-written="Wed Nov 25 04:06:20 2026" update-origin="mn1" update-client="crm_resource" update-user="root" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-dc-deadtime" name="dc-deadtime" value="2s"/>
        <nvpair id="cib-bootstrap-options-have-watchdog" name="have-watchdog" value="false"/>
        <nvpair id="cib-bootstrap-options-dc-version" name="dc-version" value="2.1.5-a3f44794f94"/>
        <nvpair id="cib-bootstrap-options-cluster-infrastructure" name="cluster-infrastructure" value="corosync"/>
        <nvpair id="cib-bootstrap-options-cluster-name" name="cluster-name" value="xl.test"/>
        <nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="true"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="mn1"/>
      <node id="2" uname="mn2"/>
    </nodes>
    <resources>
      <primitive id="fence-mn1" class="stonith" type="fence_lab">
        <instance_attributes id="fence-mn1-parameters">
          <nvpair id="fence-mn1-parameters-pcmk_host_list" name="pcmk_host_list" value="mn1"/>
          <nvpair id="fence-mn1-parameters-pcmk_reboot_action" name="pcmk_reboot_action" value="off"/>
        </instance_attributes>
        <operations>
          <op id="fence-mn1-monitor" name="monitor" interval="60s" timeout="20s"/>
        </operations>
      </primitive>
      <primitive id="fence-mn2" class="stonith" type="fence_lab">
        <instance_attributes id="fence-mn2-parameters">
          <nvpair id="fence-mn2-parameters-pcmk_host_list" name="pcmk_host_list" value="mn2"/>
          <nvpair id="fence-mn2-parameters-pcmk_reboot_action" name="pcmk_reboot_action" value="off"/>
        </instance_attributes>
        <operations>
          <op id="fence-mn2-monitor" name="monitor" interval="60s" timeout="20s"/>
        </operations>
      </primitive>
      <group id="g-xcat">
        <meta_attributes id="g-xcat-meta_attributes">
          <nvpair name="failure-timeout" value="1h" id="g-xcat-meta_attributes-failure-timeout"/>
          <nvpair name="migration-threshold" value="3" id="g-xcat-meta_attributes-migration-threshold"/>
          <nvpair name="resource-stickiness" value="100" id="g-xcat-meta_attributes-resource-stickiness"/>
        </meta_attributes>
        <primitive id="xcat-vip" class="ocf" provider="xcat" type="xcat-vip">
          <instance_attributes id="xcat-vip-instance_attributes">
            <nvpair name="cidr_netmask" value="24" id="xcat-vip-instance_attributes-cidr_netmask"/>
            <nvpair name="hostname" value="xcatmn" id="xcat-vip-instance_attributes-hostname"/>
            <nvpair name="ip" value="10.88.0.100" id="xcat-vip-instance_attributes-ip"/>
            <nvpair name="nic" value="eth0" id="xcat-vip-instance_attributes-nic"/>
          </instance_attributes>
          <operations>
            <op name="monitor" id="xcat-vip-monitor-10s" interval="10s" timeout="20s"/>
            <op name="monitor" id="xcat-vip-monitor-60s" interval="60s" timeout="20s">
              <instance_attributes id="xcat-vip-monitor-60s-instance_attributes">
                <nvpair name="OCF_CHECK_LEVEL" value="10" id="xcat-vip-monitor-60s-instance_attributes-OCF_CHECK_LEVEL"/>
              </instance_attributes>
            </op>
            <op name="start" id="xcat-vip-start-0s" interval="0s" timeout="30s"/>
            <op name="stop" id="xcat-vip-stop-0s" interval="0s" timeout="30s"/>
          </operations>
        </primitive>
        <primitive id="xcat-shareddata" class="ocf" provider="xcat" type="xcat-shareddata">
          <instance_attributes id="xcat-shareddata-instance_attributes">
            <nvpair name="directory" value="/shared/xcat" id="xcat-shareddata-instance_attributes-directory"/>
          </instance_attributes>
          <operations>
            <op name="monitor" id="xcat-shareddata-monitor-10s" interval="10s" timeout="20s"/>
            <op name="monitor" id="xcat-shareddata-monitor-60s" interval="60s" timeout="30s">
              <instance_attributes id="xcat-shareddata-monitor-60s-instance_attributes">
                <nvpair name="OCF_CHECK_LEVEL" value="10" id="xcat-shareddata-monitor-60s-instance_attributes-OCF_CHECK_LEVEL"/>
              </instance_attributes>
            </op>
            <op name="start" id="xcat-shareddata-start-0s" interval="0s" timeout="90s"/>
            <op name="stop" id="xcat-shareddata-stop-0s" interval="0s" timeout="60s"/>
          </operations>
        </primitive>
        <primitive id="xcat-db" class="ocf" provider="xcat" type="xcat-db">
          <operations>
            <op name="monitor" id="xcat-db-monitor-20s" interval="20s" timeout="30s"/>
            <op name="monitor" id="xcat-db-monitor-60s" interval="60s" timeout="60s">
              <instance_attributes id="xcat-db-monitor-60s-instance_attributes">
                <nvpair name="OCF_CHECK_LEVEL" value="10" id="xcat-db-monitor-60s-instance_attributes-OCF_CHECK_LEVEL"/>
              </instance_attributes>
            </op>
            <op name="start" id="xcat-db-start-0s" interval="0s" timeout="300s"/>
            <op name="stop" id="xcat-db-stop-0s" interval="0s" timeout="300s"/>
          </operations>
        </primitive>
        <primitive id="xcat-services" class="ocf" provider="xcat" type="xcat-services">
          <operations>
            <op name="monitor" id="xcat-services-monitor-20s" interval="20s" timeout="30s"/>
            <op name="monitor" id="xcat-services-monitor-60s" interval="60s" timeout="60s">
              <instance_attributes id="xcat-services-monitor-60s-instance_attributes">
                <nvpair name="OCF_CHECK_LEVEL" value="10" id="xcat-services-monitor-60s-instance_attributes-OCF_CHECK_LEVEL"/>
              </instance_attributes>
            </op>
            <op name="start" id="xcat-services-start-0s" interval="0s" timeout="1800s"/>
            <op name="stop" id="xcat-services-stop-0s" interval="0s" timeout="300s"/>
          </operations>
        </primitive>
      </group>
    </resources>
    <constraints>
      <rsc_location id="fence-mn1-elsewhere" rsc="fence-mn1" node="mn1" score="-INFINITY"/>
      <rsc_location id="fence-mn2-elsewhere" rsc="fence-mn2" node="mn2" score="-INFINITY"/>
    </constraints>
  </configuration>
  <status>
    <node_state id="2" uname="mn2" in_ccm="false" crmd="offline" crm-debug-origin="send_stonith_update" join="down" expected="down"/>
    <node_state id="1" uname="mn1" in_ccm="true" crmd="online" crm-debug-origin="do_update_resource" join="member" expected="member">
      <transient_attributes id="1">
        <instance_attributes id="status-1">
          <nvpair id="status-1-.feature-set" name="#feature-set" value="3.16.1"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="xcat-vip" type="xcat-vip" class="ocf" provider="xcat">
            <lrm_rsc_op id="xcat-vip_last_0" operation_key="xcat-vip_start_0" operation="start" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="7:0:0:fb7ede9e-8c52-439d-a37d-286427196c9f" transition-magic="0:0;7:0:0:fb7ede9e-8c52-439d-a37d-286427196c9f" exit-reason="" on_node="mn1" call-id="52" rc-code="0" op-status="0" interval="0" last-rc-change="1795579585" exec-time="1466" queue-time="0" op-digest="6b7968c852682700b558e4f78c00e421" op-force-restart="  conflict_check set_nameserver set_hostname hostname nic cidr_netmask ip  " op-restart-digest="6b7968c852682700b558e4f78c00e421"/>
            <lrm_rsc_op id="xcat-vip_monitor_60000" operation_key="xcat-vip_monitor_60000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="9:0:0:fb7ede9e-8c52-439d-a37d-286427196c9f" transition-magic="0:0;9:0:0:fb7ede9e-8c52-439d-a37d-286427196c9f" exit-reason="" on_node="mn1" call-id="53" rc-code="0" op-status="0" interval="60000" last-rc-change="1795579587" exec-time="1278" queue-time="0" op-digest="aabbbc4ede83bebc77c1a40b52901855"/>
            <lrm_rsc_op id="xcat-vip_monitor_10000" operation_key="xcat-vip_monitor_10000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="8:0:0:fb7ede9e-8c52-439d-a37d-286427196c9f" transition-magic="0:0;8:0:0:fb7ede9e-8c52-439d-a37d-286427196c9f" exit-reason="" on_node="mn1" call-id="54" rc-code="0" op-status="0" interval="10000" last-rc-change="1795579588" exec-time="49" queue-time="0" op-digest="578889686a55b36824229e3dc157d7fd"/>
          </lrm_resource>
          <lrm_resource id="fence-mn1" type="fence_lab" class="stonith">
            <lrm_rsc_op id="fence-mn1_last_0" operation_key="fence-mn1_monitor_0" operation="monitor" crm-debug-origin="build_active_RAs" crm_feature_set="3.16.1" transition-key="1:1:7:30c0fe3a-482f-4e6c-a785-0fe5d7ad2bb5" transition-magic="0:7;1:1:7:30c0fe3a-482f-4e6c-a785-0fe5d7ad2bb5" exit-reason="" on_node="mn1" call-id="8" rc-code="7" op-status="0" interval="0" last-rc-change="1795579376" exec-time="12" queue-time="0" op-digest="a3b90f8d73dd13696a5516304b801085"/>
          </lrm_resource>
          <lrm_resource id="xcat-services" type="xcat-services" class="ocf" provider="xcat">
            <lrm_rsc_op id="xcat-services_last_0" operation_key="xcat-services_start_0" operation="start" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="19:0:0:fb7ede9e-8c52-439d-a37d-286427196c9f" transition-magic="0:0;19:0:0:fb7ede9e-8c52-439d-a37d-286427196c9f" exit-reason="" on_node="mn1" call-id="61" rc-code="0" op-status="0" interval="0" last-rc-change="1795579590" exec-time="10102" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" op-force-restart="  database services  " op-restart-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="xcat-services_monitor_60000" operation_key="xcat-services_monitor_60000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="21:0:0:fb7ede9e-8c52-439d-a37d-286427196c9f" transition-magic="0:0;21:0:0:fb7ede9e-8c52-439d-a37d-286427196c9f" exit-reason="" on_node="mn1" call-id="62" rc-code="0" op-status="0" interval="60000" last-rc-change="1795579600" exec-time="656" queue-time="0" op-digest="24b85dce141f21b3b82d313263d75429"/>
            <lrm_rsc_op id="xcat-services_monitor_20000" operation_key="xcat-services_monitor_20000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="20:0:0:fb7ede9e-8c52-439d-a37d-286427196c9f" transition-magic="0:0;20:0:0:fb7ede9e-8c52-439d-a37d-286427196c9f" exit-reason="" on_node="mn1" call-id="63" rc-code="0" op-status="0" interval="20000" last-rc-change="1795579600" exec-time="177" queue-time="0" op-digest="02a5bcf940fc8d3239701acb11438d6a"/>
          </lrm_resource>
          <lrm_resource id="xcat-db" type="xcat-db" class="ocf" provider="xcat">
            <lrm_rsc_op id="xcat-db_last_0" operation_key="xcat-db_start_0" operation="start" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="15:0:0:fb7ede9e-8c52-439d-a37d-286427196c9f" transition-magic="0:0;15:0:0:fb7ede9e-8c52-439d-a37d-286427196c9f" exit-reason="" on_node="mn1" call-id="58" rc-code="0" op-status="0" interval="0" last-rc-change="1795579589" exec-time="418" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" op-force-restart="  unit database  " op-restart-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="xcat-db_monitor_60000" operation_key="xcat-db_monitor_60000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="17:0:0:fb7ede9e-8c52-439d-a37d-286427196c9f" transition-magic="0:0;17:0:0:fb7ede9e-8c52-439d-a37d-286427196c9f" exit-reason="" on_node="mn1" call-id="59" rc-code="0" op-status="0" interval="60000" last-rc-change="1795579589" exec-time="197" queue-time="0" op-digest="24b85dce141f21b3b82d313263d75429"/>
            <lrm_rsc_op id="xcat-db_monitor_20000" operation_key="xcat-db_monitor_20000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="16:0:0:fb7ede9e-8c52-439d-a37d-286427196c9f" transition-magic="0:0;16:0:0:fb7ede9e-8c52-439d-a37d-286427196c9f" exit-reason="" on_node="mn1" call-id="60" rc-code="0" op-status="0" interval="20000" last-rc-change="1795579589" exec-time="49" queue-time="0" op-digest="02a5bcf940fc8d3239701acb11438d6a"/>
          </lrm_resource>
          <lrm_resource id="fence-mn2" type="fence_lab" class="stonith">
            <lrm_rsc_op id="fence-mn2_last_0" operation_key="fence-mn2_start_0" operation="start" crm-debug-origin="build_active_RAs" crm_feature_set="3.16.1" transition-key="7:1:0:30c0fe3a-482f-4e6c-a785-0fe5d7ad2bb5" transition-magic="0:0;7:1:0:30c0fe3a-482f-4e6c-a785-0fe5d7ad2bb5" exit-reason="" on_node="mn1" call-id="10" rc-code="0" op-status="0" interval="0" last-rc-change="1795579376" exec-time="92" queue-time="0" op-digest="177c4eacb0bda638aca2ac4c621e03e0"/>
            <lrm_rsc_op id="fence-mn2_monitor_60000" operation_key="fence-mn2_monitor_60000" operation="monitor" crm-debug-origin="build_active_RAs" crm_feature_set="3.16.1" transition-key="8:1:0:30c0fe3a-482f-4e6c-a785-0fe5d7ad2bb5" transition-magic="0:0;8:1:0:30c0fe3a-482f-4e6c-a785-0fe5d7ad2bb5" exit-reason="" on_node="mn1" call-id="11" rc-code="0" op-status="0" interval="60000" last-rc-change="1795579376" exec-time="53" queue-time="0" op-digest="7239cae5bb8dabfe121f7b9073f7cc43"/>
          </lrm_resource>
          <lrm_resource id="xcat-shareddata" type="xcat-shareddata" class="ocf" provider="xcat">
            <lrm_rsc_op id="xcat-shareddata_last_0" operation_key="xcat-shareddata_start_0" operation="start" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="11:0:0:fb7ede9e-8c52-439d-a37d-286427196c9f" transition-magic="0:0;11:0:0:fb7ede9e-8c52-439d-a37d-286427196c9f" exit-reason="" on_node="mn1" call-id="55" rc-code="0" op-status="0" interval="0" last-rc-change="1795579588" exec-time="353" queue-time="0" op-digest="940d5c3a7812513c798b282d244f13d4" op-force-restart="  attach links database directory  " op-restart-digest="940d5c3a7812513c798b282d244f13d4"/>
            <lrm_rsc_op id="xcat-shareddata_monitor_60000" operation_key="xcat-shareddata_monitor_60000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="13:0:0:fb7ede9e-8c52-439d-a37d-286427196c9f" transition-magic="0:0;13:0:0:fb7ede9e-8c52-439d-a37d-286427196c9f" exit-reason="" on_node="mn1" call-id="56" rc-code="0" op-status="0" interval="60000" last-rc-change="1795579588" exec-time="65" queue-time="0" op-digest="d6e5a20d2699bf32c3c0773e8e2b743f"/>
            <lrm_rsc_op id="xcat-shareddata_monitor_10000" operation_key="xcat-shareddata_monitor_10000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="12:0:0:fb7ede9e-8c52-439d-a37d-286427196c9f" transition-magic="0:0;12:0:0:fb7ede9e-8c52-439d-a37d-286427196c9f" exit-reason="" on_node="mn1" call-id="57" rc-code="0" op-status="0" interval="10000" last-rc-change="1795579588" exec-time="67" queue-time="0" op-digest="61b19cc4d8f1525a3a68cbfbb407fe8d"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
