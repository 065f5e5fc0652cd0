groups:
  - name: ringlab
    rules:
      - alert: RinglabProcessDown
        expr: up{job="ringlab"} == 0
        for: 2m
        annotations: {summary: "{{ $labels.instance }} is down, or waiting to join"}
      - alert: RinglabNoQuorum
        expr: ringlab_ready == 0
        for: 1m
        annotations: {summary: "{{ $labels.instance }} has no quorum for some keys"}
      - alert: RinglabNodeUnhealthy
        expr: min by (node) (ringlab_node_healthy) == 0
        for: 10m
        annotations: {summary: "Node {{ $labels.node }} has a problem; see ringlab status"}
      - alert: RinglabDiskFilling
        expr: |
          min by (node) (
            ringlab_node_available_bytes / (ringlab_node_available_bytes + ringlab_node_disk_bytes)) < 0.2
        for: 15m
        annotations: {summary: "Node {{ $labels.node }} uses over 80% of the space that it can have"}
      - alert: RinglabWarning
        expr: ringlab_warnings > 0
        for: 1m
        annotations: {summary: "ringlab status on {{ $labels.instance }} has a warning"}
      - alert: RinglabChangeStuck
        expr: max(ringlab_change_in_progress) == 1
        for: 6h
        annotations: {summary: "A membership change has not ended; see ringlab status"}
      - alert: RinglabRepairStuck
        expr: |
          min by (node) (ringlab_node_repair_peers_remaining) > 0
            unless on (node) changes(ringlab_node_last_repair_timestamp_seconds[5m]) > 0
            unless on () ringlab_change_in_progress == 1
        for: 1h
        annotations: {summary: "Node {{ $labels.node }} cannot finish a repair; see ringlab status"}
      # Batches and watches answer 200 even if their keys fail, so those count one by one.
      - record: route_status:ringlab_operations:rate5m
        expr: |
          sum by (route, status) (
            rate(ringlab_http_request_duration_seconds_count{route!~"/readyz.*|/coordinator/.key."}[5m])
            or rate(ringlab_http_request_duration_seconds_count{route="/coordinator/{key}",method!="DELETE"}[5m])
            or label_replace(rate(ringlab_batch_operations_total[5m]), "route", "batched operations", "", "")
            or label_replace(rate(ringlab_watch_changes_total[5m]), "route", "watched keys", "", ""))
      # 501 means that a client asked for something that this store does not offer.
      - alert: RinglabErrors
        expr: |
          sum by (route) (route_status:ringlab_operations:rate5m{status=~"5..",status!="501"})
            / sum by (route) (route_status:ringlab_operations:rate5m) > 0.01
        for: 5m
        annotations: {summary: "Over 1% of requests fail: {{ $labels.route }}"}
      - alert: RinglabLimitReached
        expr: rate(ringlab_limit_refusals_total[5m]) > 0
        for: 10m
        annotations: {summary: "{{ $labels.instance }} keeps refusing requests at its limit on {{ $labels.limit }}"}
