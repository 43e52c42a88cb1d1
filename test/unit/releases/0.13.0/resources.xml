<configuration>
  <resources>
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
  </resources>
  <constraints>
    <rsc_order id="xcat-network-after-data" kind="Mandatory" first="xcat-shareddata" first-action="start" then="xcat-network" then-action="start"/>
    <rsc_colocation id="xcat-network-with-data" score="INFINITY" rsc="xcat-network" with-rsc="xcat-shareddata"/>
    <rsc_order id="xcat-network-stops-last" kind="Optional" first="xcat-db" first-action="stop" then="xcat-network" then-action="stop" symmetrical="false"/>
  </constraints>
</configuration>
