/** The table of conditions, from their catalogue and the doc comments of `ConditionOptions`. */
import { join } from 'node:path'
import { markdownTable } from '../../src/base/text/table.ts'
import { CATALOGUE } from '../../src/plan/conditions/catalogue.ts'
import { amountText } from '../../src/plan/conditions/units.ts'
import { findDeclared } from './declarations.ts'
import { ROOT } from './markdown.ts'

export function conditionsReference(): string {
  const { members } = findDeclared(join(ROOT, 'src/config/conditions.ts'), 'ConditionOptions')!
  const rows = members.map(({ signature, doc }) => {
    const { name, kind, scale } = CATALOGUE.find(one => signature.includes(`${one.name}?`))!
    const most = scale?.mostFor ? 'calculated from the baseline run' : scale ? amountText(scale.unit, scale.most) : ''
    return [`\`${name}\``, kind, doc.text.replace(/\s+/g, ' '), most]
  })
  return markdownTable(['condition', 'kind', 'meaning', 'default maximum'], rows).join('\n')
}
