sessions:
  listen: 127.0.0.1:22121
  redis: true
  hash: murmur
  distribution: ketama
  servers:
    - 192.0.2.1:6379:1 cache-1
    - 192.0.2.2:6379:1 cache-2
    - 192.0.2.3:6379:1 cache-3
