name: pages
on: workflow_dispatch # by hand only: it publishes the whole project. In the settings, the source of Pages must be Actions
permissions:
  contents: read
  pages: write
  id-token: write
jobs:
  publish:
    runs-on: ubuntu-latest
    timeout-minutes: 20
    environment: github-pages
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version-file: go.mod
      - uses: actions/configure-pages@v6
        id: pages
      - run: go run ./final/cmd/companion -lang zh-CN -static "$RUNNER_TEMP/site" -url "${{ steps.pages.outputs.base_url }}"
      - uses: actions/upload-pages-artifact@v5
        with:
          path: ${{ runner.temp }}/site
          include-hidden-files: true
      - uses: actions/deploy-pages@v5
