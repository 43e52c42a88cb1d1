<cib validate-with="pacemaker-3.0" epoch="15" num_updates="8" admin_epoch="0" cib-last-written="Wed Dec 30 07:50:21 2026" update-origin="mn2" update-client="crmd" update-user="hacluster" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-dc-deadtime" name="dc-deadtime" value="2s"/>
        <nvpair id="cib-bootstrap-options-have-watchdog" name="have-watchdog" value="false"/>
        <nvpair id="cib-bootstrap-options-dc-version" name="dc-version" value="2.1.5-a3f44794f94"/>
        <nvpair id="cib-bootstrap-options-cluster-infrastructure" name="cluster-infrastructure" value="corosync"/>
        <nvpair id="cib-bootstrap-options-cluster-name" name="cluster-name" value="xl.test"/>
        <nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="true"/>
        <nvpair name="load-threshold" value="1000%" id="cib-bootstrap-options-load-threshold"/>
        <nvpair name="transition-delay" value="50ms" id="cib-bootstrap-options-transition-delay"/>
        <nvpair name="stonith-max-attempts" value="1000" id="cib-bootstrap-options-stonith-max-attempts"/>
        <nvpair id="cib-bootstrap-options-last-lrm-refresh" name="last-lrm-refresh" value="1798617021"/>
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
      <primitive id="xcat-network" class="ocf" provider="xcat" type="xcat-services">
        <instance_attributes id="xcat-network-instance_attributes">
          <nvpair name="except" value="xcatd,consoles" id="xcat-network-instance_attributes-except"/>
          <nvpair name="stall_timeout" value="120s" id="xcat-network-instance_attributes-stall_timeout"/>
        </instance_attributes>
        <meta_attributes id="xcat-network-meta_attributes">
          <nvpair name="failure-timeout" value="1h" id="xcat-network-meta_attributes-failure-timeout"/>
          <nvpair name="migration-threshold" value="3" id="xcat-network-meta_attributes-migration-threshold"/>
          <nvpair name="resource-stickiness" value="0" id="xcat-network-meta_attributes-resource-stickiness"/>
        </meta_attributes>
        <operations>
          <op name="monitor" id="xcat-network-monitor-5s" interval="5s" timeout="30s"/>
          <op name="monitor" id="xcat-network-monitor-60s" interval="60s" timeout="60s">
            <instance_attributes id="xcat-network-monitor-60s-instance_attributes">
              <nvpair name="OCF_CHECK_LEVEL" value="10" id="xcat-network-monitor-60s-instance_attributes-OCF_CHECK_LEVEL"/>
            </instance_attributes>
          </op>
          <op name="start" id="xcat-network-start-0s" interval="0s" timeout="1800s"/>
          <op name="stop" id="xcat-network-stop-0s" interval="0s" timeout="300s"/>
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
            <nvpair name="stall_timeout" value="120s" id="xcat-vip-instance_attributes-stall_timeout"/>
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
            <nvpair name="attach" value="bind" id="xcat-shareddata-instance_attributes-attach"/>
            <nvpair name="directory" value="/shared/xcat" id="xcat-shareddata-instance_attributes-directory"/>
            <nvpair name="stall_timeout" value="120s" id="xcat-shareddata-instance_attributes-stall_timeout"/>
          </instance_attributes>
          <operations>
            <op name="monitor" id="xcat-shareddata-monitor-10s" interval="10s" timeout="20s"/>
            <op name="monitor" id="xcat-shareddata-monitor-60s" interval="60s" timeout="30s">
              <instance_attributes id="xcat-shareddata-monitor-60s-instance_attributes">
                <nvpair name="OCF_CHECK_LEVEL" value="10" id="xcat-shareddata-monitor-60s-instance_attributes-OCF_CHECK_LEVEL"/>
              </instance_attributes>
            </op>
            <op name="start" id="xcat-shareddata-start-0s" interval="0s" timeout="180s"/>
            <op name="stop" id="xcat-shareddata-stop-0s" interval="0s" timeout="180s"/>
          </operations>
        </primitive>
        <primitive id="xcat-db" class="ocf" provider="xcat" type="xcat-db">
          <instance_attributes id="xcat-db-instance_attributes">
            <nvpair name="stall_timeout" value="120s" id="xcat-db-instance_attributes-stall_timeout"/>
          </instance_attributes>
          <operations>
            <op name="monitor" id="xcat-db-monitor-5s" interval="5s" timeout="30s"/>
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
          <instance_attributes id="xcat-services-instance_attributes">
            <nvpair name="except" value="network" id="xcat-services-instance_attributes-except"/>
            <nvpair name="stall_timeout" value="120s" id="xcat-services-instance_attributes-stall_timeout"/>
          </instance_attributes>
          <operations>
            <op name="monitor" id="xcat-services-monitor-5s" interval="5s" timeout="30s"/>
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
      <rsc_order id="xcat-network-after-data" kind="Mandatory" first="xcat-shareddata" first-action="start" then="xcat-network" then-action="start"/>
      <rsc_colocation id="xcat-network-with-data" score="INFINITY" rsc="xcat-network" with-rsc="xcat-shareddata"/>
      <rsc_order id="xcat-network-stops-last" kind="Optional" symmetrical="false" first="xcat-db" first-action="stop" then="xcat-network" then-action="stop"/>
    </constraints>
  </configuration>
  <status>
    <node_state id="1" uname="mn1" in_ccm="true" crmd="online" crm-debug-origin="do_update_resource" join="member" expected="member">
      <transient_attributes id="1">
        <instance_attributes id="status-1">
          <nvpair id="status-1-.feature-set" name="#feature-set" value="3.16.1"/>
          <nvpair id="status-1-xcatha-ready" name="xcatha-ready" value="yes"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="fence-mn1" type="fence_lab" class="stonith">
            <lrm_rsc_op id="fence-mn1_last_0" operation_key="fence-mn1_monitor_0" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="1:1:7:1d4ca176-3786-419d-97ba-4d83827f6246" transition-magic="0:7;1:1:7:1d4ca176-3786-419d-97ba-4d83827f6246" exit-reason="" on_node="mn1" call-id="8" rc-code="7" op-status="0" interval="0" last-rc-change="1798616908" exec-time="7" queue-time="0" op-digest="a3b90f8d73dd13696a5516304b801085"/>
          </lrm_resource>
          <lrm_resource id="fence-mn2" type="fence_lab" class="stonith">
            <lrm_rsc_op id="fence-mn2_last_0" operation_key="fence-mn2_start_0" operation="start" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="7:1:0:1d4ca176-3786-419d-97ba-4d83827f6246" transition-magic="0:0;7:1:0:1d4ca176-3786-419d-97ba-4d83827f6246" exit-reason="" on_node="mn1" call-id="10" rc-code="0" op-status="0" interval="0" last-rc-change="1798616908" exec-time="86" queue-time="0" op-digest="177c4eacb0bda638aca2ac4c621e03e0"/>
            <lrm_rsc_op id="fence-mn2_monitor_60000" operation_key="fence-mn2_monitor_60000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="8:1:0:1d4ca176-3786-419d-97ba-4d83827f6246" transition-magic="0:0;8:1:0:1d4ca176-3786-419d-97ba-4d83827f6246" exit-reason="" on_node="mn1" call-id="11" rc-code="0" op-status="0" interval="60000" last-rc-change="1798616908" exec-time="31" queue-time="0" op-digest="7239cae5bb8dabfe121f7b9073f7cc43"/>
          </lrm_resource>
          <lrm_resource id="xcat-network" type="xcat-services" class="ocf" provider="xcat">
            <lrm_rsc_op id="xcat-network_last_0" operation_key="xcat-network_stop_0" operation="stop" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="17:4:0:1d4ca176-3786-419d-97ba-4d83827f6246" transition-magic="0:0;17:4:0:1d4ca176-3786-419d-97ba-4d83827f6246" exit-reason="" on_node="mn1" call-id="55" rc-code="0" op-status="0" interval="0" last-rc-change="1798616977" exec-time="767" queue-time="0" op-digest="c52ee14f90129417bd7ddce2d5c68a5c" op-force-restart="  database  " op-restart-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="xcat-network_monitor_60000" operation_key="xcat-network_monitor_60000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="14:2:0:1d4ca176-3786-419d-97ba-4d83827f6246" transition-magic="0:0;14:2:0:1d4ca176-3786-419d-97ba-4d83827f6246" exit-reason="" on_node="mn1" call-id="29" rc-code="0" op-status="0" interval="60000" last-rc-change="1798616939" exec-time="85" queue-time="0" op-digest="c986164b5d6e2b2468e5bcbb0bbc517a"/>
            <lrm_rsc_op id="xcat-network_monitor_5000" operation_key="xcat-network_monitor_5000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="13:2:0:1d4ca176-3786-419d-97ba-4d83827f6246" transition-magic="0:0;13:2:0:1d4ca176-3786-419d-97ba-4d83827f6246" exit-reason="" on_node="mn1" call-id="30" rc-code="0" op-status="0" interval="5000" last-rc-change="1798616939" exec-time="26" queue-time="0" op-digest="a617e800c60510cfc21b4f1a7d1e55fa"/>
          </lrm_resource>
          <lrm_resource id="xcat-vip" type="xcat-vip" class="ocf" provider="xcat">
            <lrm_rsc_op id="xcat-vip_last_0" operation_key="xcat-vip_stop_0" operation="stop" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="21:4:0:1d4ca176-3786-419d-97ba-4d83827f6246" transition-magic="0:0;21:4:0:1d4ca176-3786-419d-97ba-4d83827f6246" exit-reason="" on_node="mn1" call-id="61" rc-code="0" op-status="0" interval="0" last-rc-change="1798616978" exec-time="168" queue-time="0" op-digest="9a061a0dcdeb2d1e48425c535c447ed6" op-force-restart="  hold_time conflict_check set_nameserver hosts_entry set_hostname hostname nic cidr_netmask ip  " op-restart-digest="6b7968c852682700b558e4f78c00e421"/>
            <lrm_rsc_op id="xcat-vip_monitor_60000" operation_key="xcat-vip_monitor_60000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="17:2:0:1d4ca176-3786-419d-97ba-4d83827f6246" transition-magic="0:0;17:2:0:1d4ca176-3786-419d-97ba-4d83827f6246" exit-reason="" on_node="mn1" call-id="21" rc-code="0" op-status="0" interval="60000" last-rc-change="1798616937" exec-time="39" queue-time="0" op-digest="121bc1d54064f58a4e9a617f8a93866b"/>
            <lrm_rsc_op id="xcat-vip_monitor_10000" operation_key="xcat-vip_monitor_10000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="16:2:0:1d4ca176-3786-419d-97ba-4d83827f6246" transition-magic="0:0;16:2:0:1d4ca176-3786-419d-97ba-4d83827f6246" exit-reason="" on_node="mn1" call-id="22" rc-code="0" op-status="0" interval="10000" last-rc-change="1798616937" exec-time="25" queue-time="0" op-digest="f6eff35325ff55de65d9dcc34d5c742a"/>
          </lrm_resource>
          <lrm_resource id="xcat-shareddata" type="xcat-shareddata" class="ocf" provider="xcat">
            <lrm_rsc_op id="xcat-shareddata_last_0" operation_key="xcat-shareddata_stop_0" operation="stop" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="25:4:0:1d4ca176-3786-419d-97ba-4d83827f6246" transition-magic="0:0;25:4:0:1d4ca176-3786-419d-97ba-4d83827f6246" exit-reason="" on_node="mn1" call-id="58" rc-code="0" op-status="0" interval="0" last-rc-change="1798616978" exec-time="260" queue-time="0" op-digest="b080dc66e1fdbff272dafab5792cdec3" op-force-restart="  attach links database directory  " op-restart-digest="0b05e093f8d4a69cb0cfe151a5a2613b"/>
            <lrm_rsc_op id="xcat-shareddata_monitor_60000" operation_key="xcat-shareddata_monitor_60000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="20:2:0:1d4ca176-3786-419d-97ba-4d83827f6246" transition-magic="0:0;20:2:0:1d4ca176-3786-419d-97ba-4d83827f6246" exit-reason="" on_node="mn1" call-id="31" rc-code="0" op-status="0" interval="60000" last-rc-change="1798616939" exec-time="86" queue-time="0" op-digest="753874f5e3bcf50be0d24fcef563113a"/>
            <lrm_rsc_op id="xcat-shareddata_monitor_10000" operation_key="xcat-shareddata_monitor_10000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="19:2:0:1d4ca176-3786-419d-97ba-4d83827f6246" transition-magic="0:0;19:2:0:1d4ca176-3786-419d-97ba-4d83827f6246" exit-reason="" on_node="mn1" call-id="32" rc-code="0" op-status="0" interval="10000" last-rc-change="1798616939" exec-time="25" queue-time="0" op-digest="1eaebfbe96f75fffa313920a2a055e92"/>
          </lrm_resource>
          <lrm_resource id="xcat-db" type="xcat-db" class="ocf" provider="xcat">
            <lrm_rsc_op id="xcat-db_last_0" operation_key="xcat-db_stop_0" operation="stop" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="29:4:0:1d4ca176-3786-419d-97ba-4d83827f6246" transition-magic="0:0;29:4:0:1d4ca176-3786-419d-97ba-4d83827f6246" exit-reason="" on_node="mn1" call-id="52" rc-code="0" op-status="0" interval="0" last-rc-change="1798616977" exec-time="39" queue-time="0" op-digest="58e52e802c25e39a2d1d0008ac575cfa" op-force-restart="  unit database  " op-restart-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="xcat-db_monitor_60000" operation_key="xcat-db_monitor_60000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="23:2:0:1d4ca176-3786-419d-97ba-4d83827f6246" transition-magic="0:0;23:2:0:1d4ca176-3786-419d-97ba-4d83827f6246" exit-reason="" on_node="mn1" call-id="38" rc-code="0" op-status="0" interval="60000" last-rc-change="1798616939" exec-time="44" queue-time="0" op-digest="f97e4e7cb2a7ffc6f7e1c08ed6e340a4"/>
            <lrm_rsc_op id="xcat-db_monitor_5000" operation_key="xcat-db_monitor_5000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="22:2:0:1d4ca176-3786-419d-97ba-4d83827f6246" transition-magic="0:0;22:2:0:1d4ca176-3786-419d-97ba-4d83827f6246" exit-reason="" on_node="mn1" call-id="39" rc-code="0" op-status="0" interval="5000" last-rc-change="1798616939" exec-time="34" queue-time="0" op-digest="5cbd641dbf05af42812e3f74c12a6ae4"/>
          </lrm_resource>
          <lrm_resource id="xcat-services" type="xcat-services" class="ocf" provider="xcat">
            <lrm_rsc_op id="xcat-services_last_0" operation_key="xcat-services_stop_0" operation="stop" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="33:4:0:1d4ca176-3786-419d-97ba-4d83827f6246" transition-magic="0:0;33:4:0:1d4ca176-3786-419d-97ba-4d83827f6246" exit-reason="" on_node="mn1" call-id="49" rc-code="0" op-status="0" interval="0" last-rc-change="1798616976" exec-time="656" queue-time="0" op-digest="e48c8b9afde2e804955f0c9a1abb9555" op-force-restart="  database  " op-restart-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="xcat-services_monitor_60000" operation_key="xcat-services_monitor_60000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="26:2:0:1d4ca176-3786-419d-97ba-4d83827f6246" transition-magic="0:0;26:2:0:1d4ca176-3786-419d-97ba-4d83827f6246" exit-reason="" on_node="mn1" call-id="45" rc-code="0" op-status="0" interval="60000" last-rc-change="1798616957" exec-time="712" queue-time="0" op-digest="b152e670600ffd81620be730a5c843df"/>
            <lrm_rsc_op id="xcat-services_monitor_5000" operation_key="xcat-services_monitor_5000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="25:2:0:1d4ca176-3786-419d-97ba-4d83827f6246" transition-magic="0:0;25:2:0:1d4ca176-3786-419d-97ba-4d83827f6246" exit-reason="" on_node="mn1" call-id="46" rc-code="0" op-status="0" interval="5000" last-rc-change="1798616957" exec-time="99" queue-time="0" op-digest="ad18719aa7b2d07ceecd7b24b832135e"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="2" uname="mn2" in_ccm="true" crmd="online" crm-debug-origin="do_update_resource" join="member" expected="member">
      <transient_attributes id="2">
        <instance_attributes id="status-2">
          <nvpair id="status-2-.feature-set" name="#feature-set" value="3.16.1"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="fence-mn1" type="fence_lab" class="stonith">
            <lrm_rsc_op id="fence-mn1_last_0" operation_key="fence-mn1_start_0" operation="start" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="5:1:0:1d4ca176-3786-419d-97ba-4d83827f6246" transition-magic="0:0;5:1:0:1d4ca176-3786-419d-97ba-4d83827f6246" exit-reason="" on_node="mn2" call-id="10" rc-code="0" op-status="0" interval="0" last-rc-change="1798616908" exec-time="67" queue-time="0" op-digest="a3b90f8d73dd13696a5516304b801085"/>
            <lrm_rsc_op id="fence-mn1_monitor_60000" operation_key="fence-mn1_monitor_60000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="6:1:0:1d4ca176-3786-419d-97ba-4d83827f6246" transition-magic="0:0;6:1:0:1d4ca176-3786-419d-97ba-4d83827f6246" exit-reason="" on_node="mn2" call-id="11" rc-code="0" op-status="0" interval="60000" last-rc-change="1798616908" exec-time="34" queue-time="0" op-digest="e05945ff48149ec7b7f263c10fe12f9c"/>
          </lrm_resource>
          <lrm_resource id="fence-mn2" type="fence_lab" class="stonith">
            <lrm_rsc_op id="fence-mn2_last_0" operation_key="fence-mn2_monitor_0" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="4:1:7:1d4ca176-3786-419d-97ba-4d83827f6246" transition-magic="0:7;4:1:7:1d4ca176-3786-419d-97ba-4d83827f6246" exit-reason="" on_node="mn2" call-id="9" rc-code="7" op-status="0" interval="0" last-rc-change="1798616908" exec-time="0" queue-time="0" op-digest="177c4eacb0bda638aca2ac4c621e03e0"/>
          </lrm_resource>
          <lrm_resource id="xcat-vip" type="xcat-vip" class="ocf" provider="xcat">
            <lrm_rsc_op id="xcat-vip_last_0" operation_key="xcat-vip_start_0" operation="start" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="22:4:0:1d4ca176-3786-419d-97ba-4d83827f6246" transition-magic="0:0;22:4:0:1d4ca176-3786-419d-97ba-4d83827f6246" exit-reason="" on_node="mn2" call-id="32" rc-code="0" op-status="0" interval="0" last-rc-change="1798616978" exec-time="320" queue-time="0" op-digest="9a061a0dcdeb2d1e48425c535c447ed6" op-force-restart="  hold_time conflict_check set_nameserver hosts_entry set_hostname hostname nic cidr_netmask ip  " op-restart-digest="6b7968c852682700b558e4f78c00e421"/>
            <lrm_rsc_op id="xcat-vip_monitor_60000" operation_key="xcat-vip_monitor_60000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="24:4:0:1d4ca176-3786-419d-97ba-4d83827f6246" transition-magic="0:0;24:4:0:1d4ca176-3786-419d-97ba-4d83827f6246" exit-reason="" on_node="mn2" call-id="33" rc-code="0" op-status="0" interval="60000" last-rc-change="1798616979" exec-time="59" queue-time="0" op-digest="121bc1d54064f58a4e9a617f8a93866b"/>
            <lrm_rsc_op id="xcat-vip_monitor_10000" operation_key="xcat-vip_monitor_10000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="23:4:0:1d4ca176-3786-419d-97ba-4d83827f6246" transition-magic="0:0;23:4:0:1d4ca176-3786-419d-97ba-4d83827f6246" exit-reason="" on_node="mn2" call-id="34" rc-code="0" op-status="0" interval="10000" last-rc-change="1798616979" exec-time="52" queue-time="36" op-digest="f6eff35325ff55de65d9dcc34d5c742a"/>
          </lrm_resource>
          <lrm_resource id="xcat-shareddata" type="xcat-shareddata" class="ocf" provider="xcat">
            <lrm_rsc_op id="xcat-shareddata_last_0" operation_key="xcat-shareddata_start_0" operation="start" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="26:4:0:1d4ca176-3786-419d-97ba-4d83827f6246" transition-magic="0:0;26:4:0:1d4ca176-3786-419d-97ba-4d83827f6246" exit-reason="" on_node="mn2" call-id="35" rc-code="0" op-status="0" interval="0" last-rc-change="1798616979" exec-time="334" queue-time="0" op-digest="b080dc66e1fdbff272dafab5792cdec3" op-force-restart="  attach links database directory  " op-restart-digest="0b05e093f8d4a69cb0cfe151a5a2613b"/>
            <lrm_rsc_op id="xcat-shareddata_monitor_60000" operation_key="xcat-shareddata_monitor_60000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="28:4:0:1d4ca176-3786-419d-97ba-4d83827f6246" transition-magic="0:0;28:4:0:1d4ca176-3786-419d-97ba-4d83827f6246" exit-reason="" on_node="mn2" call-id="36" rc-code="0" op-status="0" interval="60000" last-rc-change="1798616979" exec-time="212" queue-time="0" op-digest="753874f5e3bcf50be0d24fcef563113a"/>
            <lrm_rsc_op id="xcat-shareddata_monitor_10000" operation_key="xcat-shareddata_monitor_10000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="27:4:0:1d4ca176-3786-419d-97ba-4d83827f6246" transition-magic="0:0;27:4:0:1d4ca176-3786-419d-97ba-4d83827f6246" exit-reason="" on_node="mn2" call-id="37" rc-code="0" op-status="0" interval="10000" last-rc-change="1798616979" exec-time="115" queue-time="185" op-digest="1eaebfbe96f75fffa313920a2a055e92"/>
          </lrm_resource>
          <lrm_resource id="xcat-db" type="xcat-db" class="ocf" provider="xcat">
            <lrm_rsc_op id="xcat-db_last_0" operation_key="xcat-db_start_0" operation="start" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="30:4:0:1d4ca176-3786-419d-97ba-4d83827f6246" transition-magic="0:0;30:4:0:1d4ca176-3786-419d-97ba-4d83827f6246" exit-reason="" on_node="mn2" call-id="39" rc-code="0" op-status="0" interval="0" last-rc-change="1798616979" exec-time="143" queue-time="0" op-digest="58e52e802c25e39a2d1d0008ac575cfa" op-force-restart="  unit database  " op-restart-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="xcat-db_monitor_60000" operation_key="xcat-db_monitor_60000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="32:4:0:1d4ca176-3786-419d-97ba-4d83827f6246" transition-magic="0:0;32:4:0:1d4ca176-3786-419d-97ba-4d83827f6246" exit-reason="" on_node="mn2" call-id="40" rc-code="0" op-status="0" interval="60000" last-rc-change="1798616979" exec-time="148" queue-time="0" op-digest="f97e4e7cb2a7ffc6f7e1c08ed6e340a4"/>
            <lrm_rsc_op id="xcat-db_monitor_5000" operation_key="xcat-db_monitor_5000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="31:4:0:1d4ca176-3786-419d-97ba-4d83827f6246" transition-magic="0:0;31:4:0:1d4ca176-3786-419d-97ba-4d83827f6246" exit-reason="" on_node="mn2" call-id="41" rc-code="0" op-status="0" interval="5000" last-rc-change="1798616979" exec-time="168" queue-time="129" op-digest="5cbd641dbf05af42812e3f74c12a6ae4"/>
          </lrm_resource>
          <lrm_resource id="xcat-services" type="xcat-services" class="ocf" provider="xcat">
            <lrm_rsc_op id="xcat-services_last_0" operation_key="xcat-services_start_0" operation="start" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="34:4:0:1d4ca176-3786-419d-97ba-4d83827f6246" transition-magic="0:0;34:4:0:1d4ca176-3786-419d-97ba-4d83827f6246" exit-reason="" on_node="mn2" call-id="42" rc-code="0" op-status="0" interval="0" last-rc-change="1798616979" exec-time="6428" queue-time="5" op-digest="e48c8b9afde2e804955f0c9a1abb9555" op-force-restart="  database  " op-restart-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="xcat-services_monitor_60000" operation_key="xcat-services_monitor_60000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="26:5:0:1d4ca176-3786-419d-97ba-4d83827f6246" transition-magic="0:0;26:5:0:1d4ca176-3786-419d-97ba-4d83827f6246" exit-reason="" on_node="mn2" call-id="45" rc-code="0" op-status="0" interval="60000" last-rc-change="1798616986" exec-time="740" queue-time="0" op-digest="b152e670600ffd81620be730a5c843df"/>
            <lrm_rsc_op id="xcat-services_monitor_5000" operation_key="xcat-services_monitor_5000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="25:5:0:1d4ca176-3786-419d-97ba-4d83827f6246" transition-magic="0:0;25:5:0:1d4ca176-3786-419d-97ba-4d83827f6246" exit-reason="" on_node="mn2" call-id="46" rc-code="0" op-status="0" interval="5000" last-rc-change="1798616987" exec-time="53" queue-time="729" op-digest="ad18719aa7b2d07ceecd7b24b832135e"/>
          </lrm_resource>
          <lrm_resource id="xcat-network" type="xcat-services" class="ocf" provider="xcat">
            <lrm_rsc_op id="xcat-network_last_0" operation_key="xcat-network_monitor_0" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="11:12:7:1d4ca176-3786-419d-97ba-4d83827f6246" transition-magic="0:190;11:12:7:1d4ca176-3786-419d-97ba-4d83827f6246" exit-reason="[config-replaced] dhcpd&apos;s edit is kept in /shared/xcat/.xcatha/kept/dhcpd-2026-12-30T07-49-41-639Z; delete that to end this noti" on_node="mn2" call-id="62" rc-code="190" op-status="0" interval="0" last-rc-change="1798617021" exec-time="241" queue-time="0" op-digest="c52ee14f90129417bd7ddce2d5c68a5c" op-force-restart="  database  " op-restart-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="xcat-network_last_failure_0" operation_key="xcat-network_monitor_0" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="11:12:7:1d4ca176-3786-419d-97ba-4d83827f6246" transition-magic="0:190;11:12:7:1d4ca176-3786-419d-97ba-4d83827f6246" exit-reason="[config-replaced] dhcpd&apos;s edit is kept in /shared/xcat/.xcatha/kept/dhcpd-2026-12-30T07-49-41-639Z; delete that to end this noti" on_node="mn2" call-id="62" rc-code="190" op-status="0" interval="0" last-rc-change="1798617021" exec-time="241" queue-time="0" op-digest="c52ee14f90129417bd7ddce2d5c68a5c"/>
            <lrm_rsc_op id="xcat-network_monitor_60000" operation_key="xcat-network_monitor_60000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="18:13:0:1d4ca176-3786-419d-97ba-4d83827f6246" transition-magic="0:0;18:13:0:1d4ca176-3786-419d-97ba-4d83827f6246" exit-reason="" on_node="mn2" call-id="63" rc-code="0" op-status="0" interval="60000" last-rc-change="1798617021" exec-time="281" queue-time="0" op-digest="c986164b5d6e2b2468e5bcbb0bbc517a"/>
            <lrm_rsc_op id="xcat-network_monitor_5000" operation_key="xcat-network_monitor_5000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="17:13:0:1d4ca176-3786-419d-97ba-4d83827f6246" transition-magic="0:0;17:13:0:1d4ca176-3786-419d-97ba-4d83827f6246" exit-reason="" on_node="mn2" call-id="64" rc-code="0" op-status="0" interval="5000" last-rc-change="1798617022" exec-time="136" queue-time="263" op-digest="a617e800c60510cfc21b4f1a7d1e55fa"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
