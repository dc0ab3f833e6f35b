/** Run by `npm run build` after the compiler: writes `dist/build-id.json`. */
import { writeFileSync } from 'node:fs'
import { PACKAGE, programFile } from '../base/package-folder.ts'
import { hashSources } from './build-id.ts'

writeFileSync(programFile('build-id.json'), `${JSON.stringify({ id: hashSources(PACKAGE) })}\n`)
