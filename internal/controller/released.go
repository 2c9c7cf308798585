package controller

// legacyStatusManager is the default field manager, used by versions that did not set one.
const legacyStatusManager = "aether-controller"
