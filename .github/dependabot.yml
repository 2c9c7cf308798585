version: 2
updates:
  - package-ecosystem: gomod
    directory: /
    schedule: {interval: weekly}
    groups:
      product: {patterns: ["*"]}
  # These modules pin the programs that tests and generators run.
  - package-ecosystem: gomod
    directories: ["/test/**/*", "/tools/*"]
    schedule: {interval: monthly}
    groups:
      tools: {patterns: ["*"]}
  - package-ecosystem: github-actions
    directories: [/, /.github/actions/make]
    schedule: {interval: monthly}
