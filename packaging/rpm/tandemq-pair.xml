<?xml version="1.0" encoding="utf-8"?>
<service>
  <short>tandemq pair</short>
  <description>Traffic between nodes of the MQTT broker tandemq: replication, joining, followers, the heartbeat, and VRRP.</description>
  <port protocol="tcp" port="7400-7404"/>
  <port protocol="udp" port="7400"/>
  <protocol value="vrrp"/>
</service>
