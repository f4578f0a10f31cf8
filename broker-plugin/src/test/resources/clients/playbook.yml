# Provisions a broker with the defaults of community.rabbitmq. The variable "api_port" is that of the HTTP API.
- hosts: localhost
  gather_facts: false
  collections: [community.rabbitmq]
  tasks:
    - rabbitmq_plugin: {names: "rabbitmq_management,rabbitmq_prometheus,rabbitmq_consistent_hash_exchange"}
    - rabbitmq_feature_flag: {name: rabbitmq_4.0.0}
    - rabbitmq_vhost: {name: shop}
    - rabbitmq_user: &user
        user: app
        password: secret
        tags: management
        permissions: [{vhost: shop, configure_priv: ^app, write_priv: .*, read_priv: .*}]
    - name: The second run changes nothing
      rabbitmq_user: *user
      register: again
      failed_when: again is failed or again is changed
    - rabbitmq_user_limits: {user: app, max_connections: 5, max_channels: 50}
    - rabbitmq_policy: {name: short, vhost: shop, pattern: ^orders$, tags: {max-length: 10}}
    - rabbitmq_queue: {name: orders, vhost: shop, login_host: 127.0.0.1, login_port: "{{ api_port }}"}
    - rabbitmq_binding:
        name: amq.topic
        destination: orders
        destination_type: queue
        routing_key: order.#
        vhost: shop
        login_host: 127.0.0.1
        login_port: "{{ api_port }}"
    - rabbitmq_upgrade: {action: drain}
