# This chart has no configurable values.
