/** Sorts the options of a command under headings for `--help`. */
import type { Command, Option } from 'commander'

/** Heading -> the long flags below it, in the order of the help. Options that no group names come last. */
export type OptionGroups = Readonly<Record<string, readonly string[]>>

export function groupOptions(command: Command, groups: OptionGroups): void {
  const order = Object.values(groups).flat()
  const rank = ({ long = '' }: Option): number => (order.includes(long) ? order.indexOf(long) : order.length)
  for (const option of command.options) {
    const heading = Object.keys(groups).find(name => groups[name]!.includes(option.long ?? ''))
    if (heading !== undefined) option.helpGroup(heading)
  }
  // Commander lists groups and options in the order in which they were added, and the common flags were added first.
  ;(command.options as Option[]).sort((a, b) => rank(a) - rank(b))
}
