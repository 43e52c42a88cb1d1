<configuration>
  <resources>
    <primitive id="fence-xcatha" class="stonith" type="fence_xcatha">
      <instance_attributes id="fence-xcatha-instance_attributes">
        <nvpair id="fence-xcatha-instance_attributes-ip" name="ip" value="10.0.0.100"/>
        <nvpair id="fence-xcatha-instance_attributes-nic" name="nic" value="eth0"/>
        <nvpair id="fence-xcatha-instance_attributes-pcmk_action_limit" name="pcmk_action_limit" value="-1"/>
        <nvpair id="fence-xcatha-instance_attributes-pcmk_host_list" name="pcmk_host_list" value="mn1,mn2"/>
        <nvpair id="fence-xcatha-instance_attributes-pcmk_off_retries" name="pcmk_off_retries" value="1"/>
        <nvpair id="fence-xcatha-instance_attributes-ping" name="ping" value="10.0.0.254"/>
      </instance_attributes>
      <meta_attributes id="fence-xcatha-meta_attributes">
        <nvpair id="fence-xcatha-meta_attributes-failure-timeout" name="failure-timeout" value="5min"/>
      </meta_attributes>
      <operations>
        <op id="fence-xcatha-monitor-60s" name="monitor" interval="60s" timeout="60s"/>
      </operations>
    </primitive>
    <primitive id="fence-mn1" class="stonith" type="fence_ipmilan">
      <instance_attributes id="fence-mn1-instance_attributes">
        <nvpair id="fence-mn1-instance_attributes-ip" name="ip" value="10.0.1.1"/>
        <nvpair id="fence-mn1-instance_attributes-pcmk_host_list" name="pcmk_host_list" value="mn1"/>
        <nvpair id="fence-mn1-instance_attributes-pcmk_on_action" name="pcmk_on_action" value="metadata"/>
      </instance_attributes>
      <meta_attributes id="fence-mn1-meta_attributes">
        <nvpair id="fence-mn1-meta_attributes-failure-timeout" name="failure-timeout" value="5min"/>
        <nvpair id="fence-mn1-meta_attributes-xcatha-power-on" name="xcatha-power-on" value="true"/>
      </meta_attributes>
      <operations>
        <op id="fence-mn1-monitor-60s" name="monitor" interval="60s" timeout="60s"/>
      </operations>
    </primitive>
    <primitive id="fence-mn2" class="stonith" type="fence_ipmilan">
      <instance_attributes id="fence-mn2-instance_attributes">
        <nvpair id="fence-mn2-instance_attributes-ip" name="ip" value="10.0.1.2"/>
        <nvpair id="fence-mn2-instance_attributes-pcmk_host_list" name="pcmk_host_list" value="mn2"/>
        <nvpair id="fence-mn2-instance_attributes-pcmk_on_action" name="pcmk_on_action" value="metadata"/>
      </instance_attributes>
      <meta_attributes id="fence-mn2-meta_attributes">
        <nvpair id="fence-mn2-meta_attributes-failure-timeout" name="failure-timeout" value="5min"/>
        <nvpair id="fence-mn2-meta_attributes-xcatha-power-on" name="xcatha-power-on" value="true"/>
      </meta_attributes>
      <operations>
        <op id="fence-mn2-monitor-60s" name="monitor" interval="60s" timeout="60s"/>
      </operations>
    </primitive>
    <primitive id="fs-xcat" class="ocf" provider="heartbeat" type="Filesystem">
      <instance_attributes id="fs-xcat-instance_attributes">
        <nvpair id="fs-xcat-instance_attributes-device" name="device" value="/dev/sdb"/>
        <nvpair id="fs-xcat-instance_attributes-directory" name="directory" value="/shared"/>
        <nvpair id="fs-xcat-instance_attributes-fstype" name="fstype" value="xfs"/>
        <nvpair id="fs-xcat-instance_attributes-options" name="options" value="noatime"/>
      </instance_attributes>
      <meta_attributes id="fs-xcat-meta_attributes">
        <nvpair id="fs-xcat-meta_attributes-failure-timeout" name="failure-timeout" value="1h"/>
        <nvpair id="fs-xcat-meta_attributes-resource-stickiness" name="resource-stickiness" value="1"/>
        <nvpair id="fs-xcat-meta_attributes-xcatha-retry" name="xcatha-retry" value="true"/>
      </meta_attributes>
      <operations>
        <op id="fs-xcat-monitor-20s" name="monitor" interval="20s" timeout="180s"/>
        <op id="fs-xcat-start-0s" name="start" interval="0s" timeout="180s"/>
        <op id="fs-xcat-stop-0s" name="stop" interval="0s" timeout="150s"/>
      </operations>
    </primitive>
    <primitive id="xcat-disk" class="ocf" provider="xcat" type="xcat-shareddata">
      <instance_attributes id="xcat-disk-instance_attributes">
        <nvpair id="xcat-disk-instance_attributes-device" name="device" value="/dev/sdb"/>
        <nvpair id="xcat-disk-instance_attributes-directory" name="directory" value="/shared"/>
        <nvpair id="xcat-disk-instance_attributes-stall_timeout" name="stall_timeout" value="120s"/>
      </instance_attributes>
      <meta_attributes id="xcat-disk-meta_attributes">
        <nvpair id="xcat-disk-meta_attributes-failure-timeout" name="failure-timeout" value="1h"/>
        <nvpair id="xcat-disk-meta_attributes-resource-stickiness" name="resource-stickiness" value="1"/>
      </meta_attributes>
      <operations>
        <op id="xcat-disk-monitor-120s" name="monitor" interval="120s" timeout="180s"/>
        <op id="xcat-disk-start-0s" name="start" interval="0s" timeout="180s"/>
        <op id="xcat-disk-stop-0s" name="stop" interval="0s" timeout="180s"/>
      </operations>
    </primitive>
    <primitive id="xcat-network" class="ocf" provider="xcat" type="xcat-services">
      <instance_attributes id="xcat-network-instance_attributes">
        <nvpair id="xcat-network-instance_attributes-except" name="except" value="xcatd,consoles"/>
        <nvpair id="xcat-network-instance_attributes-stall_timeout" name="stall_timeout" value="120s"/>
      </instance_attributes>
      <meta_attributes id="xcat-network-meta_attributes">
        <nvpair id="xcat-network-meta_attributes-failure-timeout" name="failure-timeout" value="1h"/>
        <nvpair id="xcat-network-meta_attributes-migration-threshold" name="migration-threshold" value="3"/>
        <nvpair id="xcat-network-meta_attributes-resource-stickiness" name="resource-stickiness" value="0"/>
      </meta_attributes>
      <operations>
        <op id="xcat-network-monitor-5s" name="monitor" interval="5s" timeout="30s">
        </op>
        <op id="xcat-network-monitor-60s" name="monitor" interval="60s" timeout="60s">
          <instance_attributes id="xcat-network-monitor-60s-instance_attributes">
            <nvpair id="xcat-network-monitor-60s-instance_attributes-OCF_CHECK_LEVEL" name="OCF_CHECK_LEVEL" value="10"/>
          </instance_attributes>
        </op>
        <op id="xcat-network-start-0s" name="start" interval="0s" timeout="1800s">
        </op>
        <op id="xcat-network-stop-0s" name="stop" interval="0s" timeout="300s">
        </op>
      </operations>
    </primitive>
    <group id="g-xcat">
      <meta_attributes id="g-xcat-meta_attributes">
        <nvpair id="g-xcat-meta_attributes-failure-timeout" name="failure-timeout" value="1h"/>
        <nvpair id="g-xcat-meta_attributes-migration-threshold" name="migration-threshold" value="3"/>
        <nvpair id="g-xcat-meta_attributes-resource-stickiness" name="resource-stickiness" value="100"/>
      </meta_attributes>
      <primitive id="xcat-vip" class="ocf" provider="xcat" type="xcat-vip">
        <instance_attributes id="xcat-vip-instance_attributes">
          <nvpair id="xcat-vip-instance_attributes-cidr_netmask" name="cidr_netmask" value="255.255.255.0"/>
          <nvpair id="xcat-vip-instance_attributes-hostname" name="hostname" value="xcatmn"/>
          <nvpair id="xcat-vip-instance_attributes-ip" name="ip" value="10.0.0.100"/>
          <nvpair id="xcat-vip-instance_attributes-nic" name="nic" value="eth0"/>
          <nvpair id="xcat-vip-instance_attributes-stall_timeout" name="stall_timeout" value="120s"/>
        </instance_attributes>
        <operations>
          <op id="xcat-vip-monitor-10s" name="monitor" interval="10s" timeout="20s">
          </op>
          <op id="xcat-vip-monitor-60s" name="monitor" interval="60s" timeout="20s">
            <instance_attributes id="xcat-vip-monitor-60s-instance_attributes">
              <nvpair id="xcat-vip-monitor-60s-instance_attributes-OCF_CHECK_LEVEL" name="OCF_CHECK_LEVEL" value="10"/>
            </instance_attributes>
          </op>
          <op id="xcat-vip-start-0s" name="start" interval="0s" timeout="30s">
          </op>
          <op id="xcat-vip-stop-0s" name="stop" interval="0s" timeout="30s">
          </op>
        </operations>
      </primitive>
      <primitive id="xcat-shareddata" class="ocf" provider="xcat" type="xcat-shareddata">
        <instance_attributes id="xcat-shareddata-instance_attributes">
          <nvpair id="xcat-shareddata-instance_attributes-database" name="database" value="postgresql"/>
          <nvpair id="xcat-shareddata-instance_attributes-directory" name="directory" value="/shared"/>
          <nvpair id="xcat-shareddata-instance_attributes-stall_timeout" name="stall_timeout" value="120s"/>
        </instance_attributes>
        <operations>
          <op id="xcat-shareddata-monitor-10s" name="monitor" interval="10s" timeout="20s">
          </op>
          <op id="xcat-shareddata-monitor-60s" name="monitor" interval="60s" timeout="30s">
            <instance_attributes id="xcat-shareddata-monitor-60s-instance_attributes">
              <nvpair id="xcat-shareddata-monitor-60s-instance_attributes-OCF_CHECK_LEVEL" name="OCF_CHECK_LEVEL" value="10"/>
            </instance_attributes>
          </op>
          <op id="xcat-shareddata-start-0s" name="start" interval="0s" timeout="180s">
          </op>
          <op id="xcat-shareddata-stop-0s" name="stop" interval="0s" timeout="180s">
          </op>
        </operations>
      </primitive>
      <primitive id="xcat-db" class="ocf" provider="xcat" type="xcat-db">
        <instance_attributes id="xcat-db-instance_attributes">
          <nvpair id="xcat-db-instance_attributes-database" name="database" value="postgresql"/>
          <nvpair id="xcat-db-instance_attributes-stall_timeout" name="stall_timeout" value="120s"/>
        </instance_attributes>
        <operations>
          <op id="xcat-db-monitor-5s" name="monitor" interval="5s" timeout="30s">
          </op>
          <op id="xcat-db-monitor-60s" name="monitor" interval="60s" timeout="60s">
            <instance_attributes id="xcat-db-monitor-60s-instance_attributes">
              <nvpair id="xcat-db-monitor-60s-instance_attributes-OCF_CHECK_LEVEL" name="OCF_CHECK_LEVEL" value="10"/>
            </instance_attributes>
          </op>
          <op id="xcat-db-start-0s" name="start" interval="0s" timeout="300s">
          </op>
          <op id="xcat-db-stop-0s" name="stop" interval="0s" timeout="300s">
          </op>
        </operations>
      </primitive>
      <primitive id="xcat-services" class="ocf" provider="xcat" type="xcat-services">
        <instance_attributes id="xcat-services-instance_attributes">
          <nvpair id="xcat-services-instance_attributes-database" name="database" value="postgresql"/>
          <nvpair id="xcat-services-instance_attributes-except" name="except" value="network"/>
          <nvpair id="xcat-services-instance_attributes-stall_timeout" name="stall_timeout" value="120s"/>
        </instance_attributes>
        <operations>
          <op id="xcat-services-monitor-5s" name="monitor" interval="5s" timeout="30s">
          </op>
          <op id="xcat-services-monitor-60s" name="monitor" interval="60s" timeout="60s">
            <instance_attributes id="xcat-services-monitor-60s-instance_attributes">
              <nvpair id="xcat-services-monitor-60s-instance_attributes-OCF_CHECK_LEVEL" name="OCF_CHECK_LEVEL" value="10"/>
            </instance_attributes>
          </op>
          <op id="xcat-services-start-0s" name="start" interval="0s" timeout="1800s">
          </op>
          <op id="xcat-services-stop-0s" name="stop" interval="0s" timeout="300s">
          </op>
        </operations>
      </primitive>
    </group>
    <clone id="xcat-ping-clone">
      <primitive id="xcat-ping" class="ocf" provider="pacemaker" type="ping">
        <instance_attributes id="xcat-ping-instance_attributes">
          <nvpair id="xcat-ping-instance_attributes-dampen" name="dampen" value="20s"/>
          <nvpair id="xcat-ping-instance_attributes-host_list" name="host_list" value="10.0.0.254"/>
          <nvpair id="xcat-ping-instance_attributes-multiplier" name="multiplier" value="10000"/>
          <nvpair id="xcat-ping-instance_attributes-name" name="name" value="xcat-ping"/>
          <nvpair id="xcat-ping-instance_attributes-timeout" name="timeout" value="2"/>
        </instance_attributes>
        <operations>
          <op id="xcat-ping-monitor-10s" name="monitor" interval="10s" timeout="60s"/>
        </operations>
      </primitive>
    </clone>
  </resources>
  <constraints>
    <rsc_location id="fence-mn1-not-on-mn1" rsc="fence-mn1" node="mn1" score="-INFINITY"/>
    <rsc_location id="fence-mn2-not-on-mn2" rsc="fence-mn2" node="mn2" score="-INFINITY"/>
    <rsc_order id="xcat-network-after-data" kind="Mandatory" first="xcat-shareddata" first-action="start" then="xcat-network" then-action="start"/>
    <rsc_colocation id="xcat-network-with-data" score="INFINITY" rsc="xcat-network" with-rsc="xcat-shareddata"/>
    <rsc_order id="xcat-network-stops-last" kind="Optional" first="xcat-db" first-action="stop" then="xcat-network" then-action="stop" symmetrical="false"/>
    <rsc_order id="fs-xcat-after-disk" kind="Mandatory" first="xcat-disk" first-action="start" then="fs-xcat" then-action="start"/>
    <rsc_order id="g-xcat-after-storage" kind="Mandatory" first="fs-xcat" first-action="start" then="g-xcat" then-action="start"/>
    <rsc_colocation id="fs-xcat-with-disk" score="INFINITY" rsc="fs-xcat" with-rsc="xcat-disk"/>
    <rsc_colocation id="g-xcat-with-storage" score="INFINITY" rsc="g-xcat" with-rsc="fs-xcat"/>
    <rsc_location id="g-xcat-prefers" rsc="g-xcat" node="mn1" score="50"/>
    <rsc_location id="g-xcat-with-network" rsc="g-xcat">
      <rule id="g-xcat-with-network-rule" score-attribute="xcat-ping">
        <expression id="g-xcat-with-network-rule-expression" attribute="xcat-ping" operation="defined"/>
      </rule>
    </rsc_location>
  </constraints>
  <fencing-topology>
    <fencing-level id="fence-mn1-level-1" index="1" target="mn1" devices="fence-xcatha,fence-mn1"/>
    <fencing-level id="fence-mn2-level-1" index="1" target="mn2" devices="fence-xcatha,fence-mn2"/>
  </fencing-topology>
</configuration>
