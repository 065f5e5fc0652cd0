sessions:
  listen: 127.0.0.1:22121
  hash: fnv1a_64
  distribution: ketama
  auto_eject_hosts: true
  servers:
    - 10.0.0.1:11211:1 cache1
    - 10.0.0.2:11211:1 cache2
    - 10.0.0.3:11211:1 cache3
    - 10.0.0.4:11211:1 cache4
    - 10.0.0.5:11211:1 cache5
    - 10.0.0.6:11211:1 cache6
