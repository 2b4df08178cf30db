<?xml version="1.0" encoding="utf-8"?>
<service>
  <short>tandemq</short>
  <description>Clients of the MQTT broker tandemq: MQTT, MQTT over TLS, and the web console with metrics.</description>
  <port protocol="tcp" port="1883"/>
  <port protocol="tcp" port="8883"/>
  <port protocol="tcp" port="9883"/>
</service>
