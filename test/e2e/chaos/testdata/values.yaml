# Shorten the drain period to keep the test fast.
sharedProxy:
  drain: {delaySeconds: 5, timeoutSeconds: 20}
