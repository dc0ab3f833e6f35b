/** The table of recommended settings in Common mistakes. */
import { CLIENTS, type Goal, GOALS } from '../../checkers/catalogue/client-settings.ts'
import { markdownTable } from '../../src/base/text/table.ts'

export function clientReference(): string {
  const sections = Object.entries(CLIENTS).flatMap(([name, { docs, since, defaultAcks, advice }]) => {
    const rows = (Object.keys(GOALS) as Goal[]).flatMap(goal => {
      const change = advice[goal]
      return change ? [[GOALS[goal], change]] : []
    })
    const acks = defaultAcks === undefined ? '' : ` The default of \`acks\` is ${defaultAcks}.`
    return [`**[${name}](${docs})**, ${since} or newer.${acks}`, markdownTable(['goal', 'change'], rows).join('\n')]
  })
  return sections.join('\n\n')
}
