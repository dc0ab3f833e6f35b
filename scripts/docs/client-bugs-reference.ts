/** The table of the bugs of client libraries that the verdict on a service recognizes. */
import { markdownTable } from '../../src/base/text/table.ts'
import { KNOWN_FAULTS } from '../../src/service/verdict/client-bugs.ts'

export function clientBugsReference(): string {
  const rows = Object.entries(KNOWN_FAULTS).flatMap(([client, faults]) =>
    faults.map(({ text, link, mayCause }) => [
      `[${client}](${link})`,
      text,
      mayCause.map(anomaly => `\`${anomaly}\``).join(', '),
    ]),
  )
  return markdownTable(['client', 'bug', 'may cause'], rows).join('\n')
}
