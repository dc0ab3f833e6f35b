/** Renders the skeleton of every HTML report, with its style, its script, and a CSP that forbids external resources. */
import { createHash } from 'node:crypto'
import { escapeHtml } from '../html/escape.ts'
import { splitAtAmounts } from './unbroken.ts'

export interface PageFrame {
  /** Plain text, like the description: mail clients and search engines show both. */
  readonly title: string
  readonly description: string
  readonly style: string
  /** Content of the body, as HTML. */
  readonly body: string
  /** The script is empty for a static page. */
  readonly script: string
}

export function framePage({ title, description, style, body, script }: PageFrame): string {
  const code = script.replaceAll('</script', '<\\/script').replaceAll('<!--', '<\\!--')
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<title>${escapeHtml(title)}</title>
<meta name="description" content="${escapeHtml(description)}">
<meta property="og:title" content="${escapeHtml(title)}">
<meta property="og:description" content="${escapeHtml(description)}">
<meta http-equiv="Content-Security-Policy" content="${policyOf(style, code)}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<style>${style}</style>
</head>
<body>
${withWholeAmounts(body)}
${code === '' ? '' : `<script>${code}</script>\n`}</body>
</html>
`
}

/** Keeps each number beside its unit. Scripts and pictures can hold no HTML, and do not wrap. */
const withWholeAmounts = (html: string): string =>
  html.replace(/<(script|svg)\b.*?<\/\1>|<[^>]*>|[^<]+/gs, piece =>
    piece.startsWith('<')
      ? piece
      : splitAtAmounts(piece)
          .map((part, index) => (index % 2 === 0 ? part : `<no-break>${part}</no-break>`))
          .join(''),
  )

/** Returns a Content Security Policy that allows only this style and this script. */
function policyOf(css: string, code: string): string {
  const hashOf = (text: string): string => `'sha256-${createHash('sha256').update(text).digest('base64')}'`
  const script = code === '' ? '' : ` script-src ${hashOf(code)};`
  return `default-src 'none';${script} style-src ${hashOf(css)}; img-src data:; base-uri 'none'; form-action 'none'`
}
