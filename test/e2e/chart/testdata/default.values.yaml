# Default values.
