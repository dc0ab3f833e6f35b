/**
 * Reads the `datasource` block of a Prisma schema, which tells `trial init` the kind of database and the variables that
 * hold its URL. The models of a schema are read by `sqlOfPrisma`.
 */
import type { Project } from '../project/project.ts'
import { stringValue } from './code/syntax.ts'
import { tokensOf } from './code/tokens.ts'

export function dataSourceOf(project: Project, file: string) {
  const tokens = tokensOf(project.text(file) ?? '').flatMap(({ is, text }) => (is === 'comment' ? [] : text))
  const start = tokens.findIndex((text, at) => text === 'datasource' && tokens[at + 2] === '{')
  const block = start < 0 ? [] : tokens.slice(start, tokens.indexOf('}', start))
  const after = (name: string) => block.flatMap((text, at) => (block[at - 2] === name ? stringValue(text) : []))
  return { provider: after('provider')[0] ?? '', variables: after('env') }
}
