/** `npm run docs`: writes the generated parts of the manual from the source. It needs no build. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ROOT } from './markdown.ts'
import { stalePages } from './reference.ts'

for (const [path, page] of await stalePages()) {
  writeFileSync(join(ROOT, path), page)
  console.log(`wrote ${path}`)
}
