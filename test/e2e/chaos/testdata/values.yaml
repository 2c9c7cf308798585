# A drain that a test can wait for.
sharedProxy:
  drain: {delaySeconds: 5, timeoutSeconds: 20}
