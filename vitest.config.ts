import { fileURLToPath } from 'node:url'
import { defineConfig } from 'vitest/config'

export default defineConfig({
  // The examples import the package as its users do; tests run the sources.
  resolve: {
    alias: {
      'kafka-trial/vitest': fileURLToPath(new URL('src/vitest/index.ts', import.meta.url)),
      'kafka-trial': fileURLToPath(new URL('src/index.ts', import.meta.url)),
    },
  },
  test: {
    include: ['test/**/*.test.ts'],
    // See test/long.ts.
    tags: [{ name: 'long', description: 'run by `npm run test:long`, not by `npm test`' }],
    isolate: false,
    pool: 'threads',
    // The main thread has little to do. By default it keeps a processor for itself.
    maxWorkers: '100%',
    // Keeps compiled modules on disk: a single test file starts in half the time.
    experimental: { fsModuleCache: true },
    // Tests count work, not time, because other processes may slow them down. These limits only end what hangs.
    testTimeout: 900_000,
    hookTimeout: 900_000,
  },
})
