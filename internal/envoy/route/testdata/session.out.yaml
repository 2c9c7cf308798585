# of shop.example
---
match:
  cookies:
  - name: 100%-backend
    string_match:
      exact: old
  path_separated_prefix: /a;Domain=example
name: shop/cart/0/0/0/session
route:
  cluster: shop/cart/80
  timeout: 0s
typed_per_filter_config:
  aether.session:
    '@type': type.googleapis.com/envoy.extensions.filters.http.stateful_session.v3.StatefulSessionPerRoute
    stateful_session:
      session_state:
        name: envoy.http.stateful_session.cookie
        typed_config:
          '@type': type.googleapis.com/envoy.extensions.http.stateful_session.cookie.v3.CookieBasedSessionState
          cookie:
            attributes:
            - name: SameSite
              value: Lax
            name: 100%
            path: /
            ttl: 2s
---
match:
  cookies:
  - name: 100%-backend
    string_match:
      exact: new
  path_separated_prefix: /a;Domain=example
name: shop/cart/0/0/1/session
route:
  cluster: shop/next/80
  timeout: 0s
typed_per_filter_config:
  aether.session:
    '@type': type.googleapis.com/envoy.extensions.filters.http.stateful_session.v3.StatefulSessionPerRoute
    stateful_session:
      session_state:
        name: envoy.http.stateful_session.cookie
        typed_config:
          '@type': type.googleapis.com/envoy.extensions.http.stateful_session.cookie.v3.CookieBasedSessionState
          cookie:
            attributes:
            - name: SameSite
              value: Lax
            name: 100%
            path: /
            ttl: 2s
---
match:
  path_separated_prefix: /a;Domain=example
name: shop/cart/0/0
route:
  timeout: 0s
  weighted_clusters:
    clusters:
    - name: shop/next/80
      response_headers_to_add:
      - header:
          key: set-cookie
          value: 100%%-backend=new; Max-Age=2; Path=/; SameSite=Lax; HttpOnly
      weight: 1
typed_per_filter_config:
  aether.session:
    '@type': type.googleapis.com/envoy.extensions.filters.http.stateful_session.v3.StatefulSessionPerRoute
    stateful_session:
      session_state:
        name: envoy.http.stateful_session.cookie
        typed_config:
          '@type': type.googleapis.com/envoy.extensions.http.stateful_session.cookie.v3.CookieBasedSessionState
          cookie:
            attributes:
            - name: SameSite
              value: Lax
            name: 100%
            path: /
            ttl: 2s
# of *.shop.example
---
match:
  cookies:
  - name: 100%-backend
    string_match:
      exact: old
  path_separated_prefix: /a;Domain=example
name: shop/cart/0/0/0/session
route:
  cluster: shop/cart/80
  timeout: 0s
typed_per_filter_config:
  aether.session:
    '@type': type.googleapis.com/envoy.extensions.filters.http.stateful_session.v3.StatefulSessionPerRoute
    stateful_session:
      session_state:
        name: envoy.http.stateful_session.cookie
        typed_config:
          '@type': type.googleapis.com/envoy.extensions.http.stateful_session.cookie.v3.CookieBasedSessionState
          cookie:
            attributes:
            - name: SameSite
              value: Lax
            - name: Secure
            name: 100%
            path: /
            ttl: 2s
---
match:
  cookies:
  - name: 100%-backend
    string_match:
      exact: new
  path_separated_prefix: /a;Domain=example
name: shop/cart/0/0/1/session
route:
  cluster: shop/next/80
  timeout: 0s
typed_per_filter_config:
  aether.session:
    '@type': type.googleapis.com/envoy.extensions.filters.http.stateful_session.v3.StatefulSessionPerRoute
    stateful_session:
      session_state:
        name: envoy.http.stateful_session.cookie
        typed_config:
          '@type': type.googleapis.com/envoy.extensions.http.stateful_session.cookie.v3.CookieBasedSessionState
          cookie:
            attributes:
            - name: SameSite
              value: Lax
            - name: Secure
            name: 100%
            path: /
            ttl: 2s
---
match:
  path_separated_prefix: /a;Domain=example
name: shop/cart/0/0
route:
  timeout: 0s
  weighted_clusters:
    clusters:
    - name: shop/next/80
      response_headers_to_add:
      - header:
          key: set-cookie
          value: 100%%-backend=new; Max-Age=2; Path=/; SameSite=Lax; Secure; HttpOnly
      weight: 1
typed_per_filter_config:
  aether.session:
    '@type': type.googleapis.com/envoy.extensions.filters.http.stateful_session.v3.StatefulSessionPerRoute
    stateful_session:
      session_state:
        name: envoy.http.stateful_session.cookie
        typed_config:
          '@type': type.googleapis.com/envoy.extensions.http.stateful_session.cookie.v3.CookieBasedSessionState
          cookie:
            attributes:
            - name: SameSite
              value: Lax
            - name: Secure
            name: 100%
            path: /
            ttl: 2s
