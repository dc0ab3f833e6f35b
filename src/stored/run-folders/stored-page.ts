/**
 * Renders the page of a stored report again. What the script of the page needs is taken from the stored page, because
 * no other file has it. Pages of the released build lack it: then the new page is text only.
 */
import { existsSync, readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import { clientScript } from '../../../reports/page/client-script.ts'
import { listsOf } from '../../../reports/page/pack-page.ts'
import type { PageData } from '../../../reports/page/page-data.ts'
import { type PackedRun, renderPage } from '../../../reports/page/render-page.ts'
import { unpack } from '../../../reports/page/unpack.ts'
import type { ReportModel } from '../../../reports/report-model.ts'

export function storedPage(model: ReportModel, path: string): string {
  const run = existsSync(path) ? packedRunIn(readFileSync(path, 'utf8')) : null
  return renderPage({ model, run, ...clientScript() })
}

function packedRunIn(html: string): PackedRun | null {
  const data = packedText(html, 'data')
  if (data === undefined) return null
  try {
    const page = unpack(JSON.parse(gunzipSync(Buffer.from(data, 'base64')).toString())) as PageData
    return { data, bodies: packedText(html, 'bodies') ?? '', lists: listsOf(page) }
  } catch {
    // The stored page is damaged, so the new one is text only.
    return null
  }
}

/** Base64 cannot contain the end of the element. */
function packedText(html: string, id: string): string | undefined {
  const begin = `<script type="text/plain" id="${id}">`
  const from = html.lastIndexOf(begin)
  return from < 0 ? undefined : html.slice(from + begin.length, html.indexOf('</script>', from))
}
