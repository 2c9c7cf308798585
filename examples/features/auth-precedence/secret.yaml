apiVersion: v1
kind: Secret
metadata:
  name: users
stringData:
  # The output of "htpasswd -nbs ann example".
  .htpasswd: |
    ann:{SHA}w0mcJylzCn+AfvuGdqkty2+KP48=
