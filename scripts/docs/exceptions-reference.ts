/** The table of the exceptions that the verdict on a service makes. */
import { EXCEPTIONS } from '../../checkers/catalogue/exceptions.ts'
import { STEP_EXEMPTIONS, VALUE_EXEMPTIONS } from '../../checkers/exemptions.ts'
import { markdownTable } from '../../src/base/text/table.ts'

const CASES = Object.entries({ ...STEP_EXEMPTIONS, ...VALUE_EXEMPTIONS })

export function exceptionsReference(): string {
  const rows = Object.entries(EXCEPTIONS).map(([name, { evidence, limit, beyond }]) => {
    const codes = CASES.flatMap(([code, { exception }]) => (exception === name ? `\`${code}\`` : []))
    return [`\`${name}\``, evidence, limit, beyond, codes.join(', ')]
  })
  return markdownTable(['exception', 'evidence', 'limit', 'beyond the limit', 'in JSON'], rows).join('\n')
}
