/** `trial convert FROM TO`: converts a history to JSON Lines or to Jepsen's EDN, operation by operation. */
import { type Command, Option } from 'commander'
import { formatEdnOperation } from '../../history/edn-format.ts'
import { withHistoryFile } from '../../history/history-file.ts'
import { HISTORY_FORMATS, type HistoryFormat, READ_FORMATS, type ReadFormat } from '../../history/history-format.ts'
import { formatHistory, formatOperation } from '../../history/json-lines.ts'
import type { Operation } from '../../history/operation.ts'
import { PartitionKeys } from '../../history/partition-keys.ts'
import { trialCommand } from '../../replay/shell-command.ts'
import { writeWhole } from '../../base/files/write-file.ts'
import { type CommonFlags, runAction } from '../command-context.ts'
import { ExitCode } from '../../base/exit-code.ts'
import { count } from '../../base/text/words.ts'
import { checkFlags, NO_CONFIG } from '../given-flags.ts'

interface ConvertFlags extends CommonFlags {
  readonly outputFormat?: HistoryFormat
  readonly inputFormat?: ReadFormat
  readonly anyTimes?: boolean
}

export function defineConvert(command: Command): void {
  command
    .addOption(
      new Option('--output-format <FORMAT>', 'format to write; default: by the extension of TO').choices(
        HISTORY_FORMATS,
      ),
    )
    .addOption(new Option('--input-format <FORMAT>', 'format of FROM; default: detected').choices(READ_FORMATS))
    .option('--any-times', 'allow times that go back')
    .addHelpText('after', `\nExample: ${trialCommand('convert', 'jepsen/history.edn', 'history.jsonl')}\n`)
    .action((from: string, to: string, flags: ConvertFlags) =>
      runAction(flags, async output => {
        checkFlags(command, output, [NO_CONFIG])
        const format = flags.outputFormat ?? (to.endsWith('.edn') ? 'edn' : 'jsonl')
        const options = {
          times: flags.anyTimes === true ? 'any' : 'rising',
          invocations: 'as-recorded',
          marksTextKeys: format === 'edn',
          ...(flags.inputFormat === undefined ? {} : { format: flags.inputFormat }),
        } as const
        const { lines, operations, notes } = withHistoryFile(from, options, reader => {
          const keys = new PartitionKeys()
          const asEdn = (operation: Operation): string =>
            formatEdnOperation(reader.isJson ? keys.mark(operation) : operation)
          writeWhole(to, formatHistory(reader, format === 'edn' ? asEdn : formatOperation))
          return { lines: reader.count, operations: reader.operations, notes: reader.notes }
        })
        output.note(`${count(operations, 'operation')} (${count(lines, 'line')}) written to ${to} as ${format}`)
        for (const note of notes) output.note(`note: ${note}`)
        return ExitCode.Valid
      }),
    )
}
