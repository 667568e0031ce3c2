# The steps of 'make nightly', among them govulncheck and the tests with the newest Go.
name: Nightly

on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  nightly:
    uses: ./.github/workflows/checks.yml
    with:
      set: nightly
