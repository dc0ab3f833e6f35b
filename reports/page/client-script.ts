/** The bundled script of the report page and its style, as `npm run build` has written them into `dist`. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { PACKAGE } from '../../src/base/package-folder.ts'

export interface ClientScript {
  readonly script: string
  readonly style: string
}

let read: ClientScript | undefined

export function clientScript(): ClientScript {
  return (read ??= { script: fileOf('client.js'), style: fileOf('client.css') })
}

/** The script of a page without a diagram, which only has the buttons for the theme and for copying. */
export const buttonScript = (): string => fileOf('buttons.js')

function fileOf(name: string): string {
  const place = join(PACKAGE, 'dist/reports/page', name)
  if (!existsSync(place)) throw new Error('the script of the HTML report is not built: run `npm run build`')
  return readFileSync(place, 'utf8')
}
