# Helm values for Config.Mesh. They are a file, so that later values files can override them.
mesh: {enabled: true, agent: {drainSeconds: 10}, removal: {drainSeconds: 2}}
