static_resources:
  clusters:
    - name: cache
      lb_policy: RING_HASH
      load_assignment:
        cluster_name: cache
        endpoints:
          - lb_endpoints:
              - endpoint: { address: { socket_address: { address: 10.0.0.1, port_value: 80 } } }
              - endpoint: { address: { socket_address: { address: 10.0.0.2, port_value: 80 } } }
              - endpoint: { address: { socket_address: { address: 10.0.0.3, port_value: 80 } } }
              - endpoint: { address: { socket_address: { address: 10.0.0.4, port_value: 80 } } }
