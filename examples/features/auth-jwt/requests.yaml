# An AuthPolicy verifies JSON Web Tokens with local keys, and requires a claim.
apiVersion: features.aether.io/v1
kind: Requests
requests:
- name: no token
  send: GET http://shop.example.com/
  expect: {status: 401, backend: none}
- name: a token for ann, who is in the group admins
  send: GET http://shop.example.com/
  headers:
    authorization: Bearer eyJhbGciOiJFZERTQSJ9.eyJpc3MiOiJodHRwczovL2xvZ2luLmV4YW1wbGUuY29tIiwiYXVkIjoic2hvcCIsImV4cCI6NDEwMjQ0NDgwMCwic3ViIjoiYW5uIiwiZ3JvdXBzIjpbImFkbWlucyJdfQ.9--ho48YTY-axG6sEoKQIeVVhsODZMOOfd1BRRmNvdxXRM2nZJEfvZiiO_KZZ8V-kp3BHbaAObHVViPeMxV4AQ
  expect: {backend: shop, seen: {headers: {x-user: ann}}}
- name: a token for bob, who is not in that group
  send: GET http://shop.example.com/
  headers:
    authorization: Bearer eyJhbGciOiJFZERTQSJ9.eyJpc3MiOiJodHRwczovL2xvZ2luLmV4YW1wbGUuY29tIiwiYXVkIjoic2hvcCIsImV4cCI6NDEwMjQ0NDgwMCwic3ViIjoiYm9iIiwiZ3JvdXBzIjpbInNhbGVzIl19.XmFpCHo1HTDng65__QTtWglXTDA_6eOivwDaZNj6YlXZrwqAf-v1Z2VUtC8h3h2MDS-sGqY78-A8DVRks3ZXCw
  expect: {status: 403, backend: none}
- name: an expired token
  send: GET http://shop.example.com/
  headers:
    authorization: Bearer eyJhbGciOiJFZERTQSJ9.eyJpc3MiOiJodHRwczovL2xvZ2luLmV4YW1wbGUuY29tIiwiYXVkIjoic2hvcCIsImV4cCI6OTQ2Njg0ODAwLCJzdWIiOiJhbm4iLCJncm91cHMiOlsiYWRtaW5zIl19.9cltvYIx21ALb73FK7cokRiGVHTfIHE2YaiXAat8Hx0SqgNGcGdteEqoeJpiMzu3A04D-FlEUCQI29BKVNd-BQ
  expect: {status: 401, backend: none}
- name: a token signed with another key
  send: GET http://shop.example.com/
  headers:
    authorization: Bearer eyJhbGciOiJFZERTQSJ9.eyJpc3MiOiJodHRwczovL2xvZ2luLmV4YW1wbGUuY29tIiwiYXVkIjoic2hvcCIsImV4cCI6NDEwMjQ0NDgwMCwic3ViIjoiYW5uIiwiZ3JvdXBzIjpbImFkbWlucyJdfQ.-Zbqm--bntTUaS5bV-73ghAuRbTIMWAwuF_V6FM3C2emC0_Nc3TClvHJ9Ts1HYXd2cYQA4jKDTtYQDCpFYvkDA
  expect: {status: 401, backend: none}
- name: a token for another audience
  send: GET http://shop.example.com/
  headers:
    authorization: Bearer eyJhbGciOiJFZERTQSJ9.eyJpc3MiOiJodHRwczovL2xvZ2luLmV4YW1wbGUuY29tIiwiYXVkIjoib3RoZXIiLCJleHAiOjQxMDI0NDQ4MDAsInN1YiI6ImFubiIsImdyb3VwcyI6WyJhZG1pbnMiXX0.ZEeADP91Qe2WkQlSBQs8sukCGLoFQ6KLSuIyyp5PKBBQfvYB5knrI5_P1qeew5-S7wleERxTPBfq_r8XvAO0AA
  expect: {status: 403, backend: none}
statuses:
- object: AuthPolicy/default/api
  parent: web
  conditions: {Accepted: True Accepted, ResolvedRefs: True ResolvedRefs}
