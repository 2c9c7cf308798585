apiVersion: v1
kind: ConfigMap
metadata:
  name: keys
data:
  jwks: |
    {"keys": [{"kty": "OKP", "crv": "Ed25519", "x": "IoGYB2JMxcKSBoQN0QGGpVaCqPRzu8LPAjDu15XGSeU"}]}
