#!/usr/bin/env node
/**
 * The commands `trial` and `kafka-trial`. They are not compiled, so that they exist before the build and can report
 * that it is missing. Without a command of that name, npx would offer an unrelated package from the registry.
 */
import { existsSync } from 'node:fs'
import { refusesNode } from './node-version.js'

const main = new URL('../dist/src/cli/main.js', import.meta.url)

if (!refusesNode()) {
  if (existsSync(main)) await import(main.href)
  else {
    process.stderr.write(
      'error: Kafka Trial is not built\nhint: run `npm ci` in its clone, or install it again without --ignore-scripts\n',
    )
    process.exitCode = 64
  }
}
