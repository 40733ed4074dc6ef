spring:
  application.name: shop
  config.import: concord:config/shop/
concord:
  endpoints: 127.0.0.1:2379,127.0.0.1:22379,127.0.0.1:32379
  leader.roles: billing
  cache.enabled: true
server.address: 127.0.0.1
management:
  endpoints.web.exposure.include: health,metrics
  endpoint.health.show-components: always
