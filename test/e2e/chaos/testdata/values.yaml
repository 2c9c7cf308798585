# Values for the previous revision too. A short drain period keeps the test fast.
sharedProxy:
  drain: {delaySeconds: 5, timeoutSeconds: 20}
