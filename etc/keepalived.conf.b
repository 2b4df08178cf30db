# keepalived.conf of node b, for /etc/keepalived/keepalived.conf.
# keepalived moves the virtual IP; tandemqd decides which node may hold it, and says so in a file.
# See docs/reference/keepalived.md.

global_defs {
    # The name of this node in keepalived's log.
    router_id b
    # Version 3 of VRRP has intervals below a second.
    vrrp_version 3
    # Run at high priority, because the timers are tenths of a second.
    vrrp_priority -20

    # If the directory of the role file does not exist when keepalived starts, keepalived ignores
    # the file and takes the virtual IP whatever tandemqd says. So create the directory first.
    script_user root
    enable_script_security
    startup_script "/usr/bin/mkdir -p -m 0755 /run/tandemq"
}

# vip.role_file of tandemqd: 1, this node may hold the virtual IP; 0, it may not. No file, or no
# number in it, is a 0, and that is what "weight 0 reverse" does: without "reverse" a node
# whose tandemqd is dead would take the virtual IP.
track_file tandemq_role {
    file "/run/tandemq/role"
    weight 0 reverse
}

# vip.claim_file of tandemqd: 50 from when this node takes over until the other one follows it, so
# that a node that hangs is outbid; -50 when it has stopped leading, until the other node has the
# virtual IP; otherwise 0. It is added to the priority.
track_file tandemq_claim {
    file "/run/tandemq/claim"
    weight 1
}

vrrp_instance tandemq {
    # No node starts with the virtual IP. There is no "nopreempt": a node that claims must get it.
    state BACKUP
    interface eth0
    # The same number on both nodes, and on no other pair in this network.
    virtual_router_id 10
    # The same on both nodes: the role files decide.
    priority 200

    # The holder advertises the virtual IP every 100 ms. One missed advert lets the other node
    # take it, because only a node whose role file says 1 listens. The same on both nodes.
    advert_int 0.1
    down_timer_adverts 1

    # A client that has missed the move would send to the old node for seconds. So the node that
    # holds the virtual IP announces it to the whole network every second.
    garp_master_refresh 1
    # A late advert lets both nodes announce it for a moment. The node that yields then sends one
    # more advert, so that the holder announces it last.
    higher_prio_send_advert true

    # Adverts are sent only to the other node, and accepted only from it.
    unicast_src_ip 192.0.2.2
    unicast_peer {
        192.0.2.1
    }
    check_unicast_src

    track_file {
        tandemq_role
        tandemq_claim
    }

    # The addresses that clients connect to: vip.address of tandemqd.
    virtual_ipaddress {
        192.0.2.10/24
    }
}
