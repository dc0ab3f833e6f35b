/** Gives a command with many options a help of one screen for `-h`. `--help` and `trial help` still list them all. */
import { type Command, Help, Option } from 'commander'
import { trialCommand } from '../replay/shell-command.ts'

export interface ShortHelp {
  /** Long flags, in the order of the help. A pair replaces a description that is too long or needs its neighbours. */
  readonly options: readonly (string | readonly [flag: string, summary: string])[]
  /** The words after the name of the command. */
  readonly examples: readonly string[]
  /** A line below the examples, with what a reader must know to use them. */
  readonly note?: string
}

/** @param belowFullHelp the text that follows the options in `--help` */
export function addShortHelp(command: Command, short: ShortHelp, belowFullHelp: string): void {
  const fullHelp = command.createHelp.bind(command)
  command.createHelp = () => (asksForShortHelp(command) ? new ShortLayout(short) : fullHelp())
  command
    .helpOption('-h, --help', '-h shows the common options, --help all of them')
    .addHelpText('after', () => (asksForShortHelp(command) ? belowShortHelp(command.name(), short) : belowFullHelp))
}

/**
 * Commander treats both flags alike, and leaves them among the arguments. `-h` is no option of its own, because every
 * option of `run` is also a setting of the config file and an environment variable.
 */
function asksForShortHelp({ args }: Command): boolean {
  const own = args.includes('--') ? args.slice(0, args.indexOf('--')) : args
  return own.includes('-h') && !own.includes('--help')
}

function belowShortHelp(name: string, { examples, note }: ShortHelp): string {
  const lines = examples.map(words => `  ${trialCommand(name, ...words.split(' '))}`)
  return [
    '',
    'Examples:',
    ...lines,
    '',
    ...(note === undefined ? [] : [note]),
    `All options: ${trialCommand(name, '--help')}`,
  ].join('\n')
}

class ShortLayout extends Help {
  private readonly short: ShortHelp

  constructor(short: ShortHelp) {
    super()
    this.short = short
  }

  /** Copies, so that the options keep their headings and descriptions for everything else that reads them. */
  override visibleOptions(command: Command): Option[] {
    return this.short.options.map(entry => {
      const [flag, summary] = typeof entry === 'string' ? [entry] : entry
      const option = command.options.find(({ long }) => long === flag)!
      return new Option(option.flags, summary ?? this.optionDescription(option)).helpGroup('Common options:')
    })
  }
}
