/** Checks the dumps of a pipeline's input and output topics. Runs in the worker thread, which a stop terminates. */
import { guaranteesFor } from '../../../checkers/guarantees.ts'
import type { CheckProgress } from '../../../checkers/recorded/recorded-check.ts'
import { count, listed } from '../../base/text/words.ts'
import type { CheckOutcome, CheckRequest, DumpFiles } from './check-request.ts'
import type { DumpFile } from '../../formats/dumps/record-id.ts'
import { canReadAgain, pageOf } from './page-of.ts'
import { type ComparedDumps, dumpFindings, placeOf } from './dump-findings.ts'
import { checkPairs } from './check-pairs.ts'
import { countsOf, Pairing } from '../../../checkers/pairing/pair-records.ts'
import { addContents, type Dump, type DumpOptions, IdTable, readDump } from '../../formats/dumps/read-dump.ts'
import { inputsSharingAnId } from '../../../checkers/pairing/shared-ids.ts'
import { coded, deriveVerdict, reasonIn, type UnknownReason } from '../../../checkers/verdict.ts'

/** @throws TrialError('input') */
export function checkDumps(request: CheckRequest, files: DumpFiles, report: (progress: CheckProgress) => void) {
  const { semantics } = request
  const table = new IdTable()
  // Otherwise the tombstones of one side would have no counterparts.
  const keepsTombstones = ![files.input, files.output].some(({ id }) => id.startsWith('value'))
  const read = (file: DumpFile, before: number, needsContent: DumpOptions['needsContent']): Dump =>
    readDump(file, {
      table,
      keepsTombstones,
      needsContent,
      report: records => report({ operations: before + records, doing: `reading '${file.path}'`, results: [] }),
    })
  // Which ids repeat is known only at the end of the input, and a pipe cannot be read a second time.
  const isFile = canReadAgain(files.input.path)
  const input = read(files.input, 0, () => !isFile)
  const inputs = countsOf(input, table.ids.length)
  const isRepeated = (id: number): boolean => id < inputs.length && inputs[id]! > 1
  if (isFile) addContents(input, isRepeated)
  const output = read(files.output, input.records, isRepeated)
  const operations = input.records + output.records
  report({ operations, doing: 'comparing the dumps', results: [] })

  const pairing = new Pairing(input, output, table.ids.length)
  const dumps = { input, output, ids: table.ids, pairing }
  const ofColumns = whyColumnsAreInDoubt(dumps)
  // An empty input is more likely a dump that has failed than a pipeline that has invented every output.
  const pairs = input.records === 0 || ofColumns !== undefined ? [] : pairing.pairs(request.drained === true, semantics)
  const context = { guarantees: guaranteesFor(request.guarantees), drained: true, logStart: {} }
  const { counts, bad, found, ...ofChecker } = checkPairs(pairs, semantics, context)
  const isInvalid = Object.values(bad).some(instances => instances > 0)
  const why =
    coded('malformed-history', ofColumns) ??
    reasonIn(ofChecker) ??
    whyUnknown(dumps, isInvalid) ??
    (isInvalid ? undefined : coded('malformed-history', whyIdIsAmbiguous(dumps)))
  const verdict = deriveVerdict({ findings: [], bad, ...why })
  const findings = dumpFindings(found, dumps)
  const outcome: CheckOutcome = {
    verdict,
    operations,
    independent: false,
    notes: [...input.notes, ...output.notes, ...notesOf(dumps, 'unexpected-output' in counts)],
    results: [{ checker: semantics, verdict, findings, counts, bad, ...why }],
    dumps: {
      input: { records: input.records, tombstones: input.tombstones },
      output: { records: output.records, tombstones: output.tombstones },
      inFlight: pairing.inFlight.count,
    },
  }
  return request.page ? { ...outcome, page: pageOf(request, outcome) } : outcome
}

/** A wrong guess about the columns gives ids that never match, such as offsets, or always do, such as a header. */
function whyColumnsAreInDoubt({ input, output, pairing }: ComparedDumps): string | undefined {
  const guessed = [input, output].filter(({ guess }) => guess !== undefined)
  if (guessed.length === 0 || input.records === 0 || output.records === 0) return undefined
  const hasOneId = input.guess !== undefined && input.records > 1 && pairing.inputs.includes(input.records)
  if (!hasOneId && pairing.hasMatch) return undefined
  return (
    `${hasOneId ? `All ${input.records} inputs have the same id` : 'No output has the id of an input'}, so the ` +
    `columns may have been misread. ${guessed.map(({ path, guess }) => `In '${path}', ${guess}. `).join('')}` +
    'Dump the topics with `kcat -C -J -e`, or with print.partition=true, print.headers=true, print.key=true and ' +
    'the default key.separator and headers.separator in the console consumer.'
  )
}

function whyUnknown({ input, output, pairing }: ComparedDumps, isInvalid: boolean): UnknownReason | undefined {
  const { count: inFlight, first } = pairing.inFlight
  if (input.records === 0) return coded('nothing-checked', `'${input.path}' has no record to compare.`)
  if (first !== undefined) {
    const why =
      first.of.partition === undefined ? 'the dump names no partitions' : 'no later input of the partition has one'
    return coded(
      'incomplete-history',
      `${count(inFlight, 'input')} without an output may be in flight, because ${why}; the first is at ` +
        `${placeOf(first, input)}. If the pipeline had caught up before the dumps, give --drained.`,
    )
  }
  if (output.records === 0 && !isInvalid) return coded('nothing-checked', `'${output.path}' has no record to compare.`)
  if (input.digest === output.digest && input.topics.length > 0)
    return coded(
      'nothing-checked',
      `Both dumps are equal byte for byte, as if ${listed(input.topics)} was dumped twice.`,
    )
  return undefined
}

function whyIdIsAmbiguous(dumps: ComparedDumps): string | undefined {
  const sharing = inputsSharingAnId(dumps.pairing)
  if (sharing === undefined) return undefined
  const { path, id } = dumps.input
  const isLossy = sharing.every(({ content }) => content === undefined)
  return (
    `The inputs in lines ${sharing[0].line} and ${sharing[1].line} of '${path}' have the same ${id}, but ` +
    `${isLossy ? 'may differ in bytes that the dump has replaced with U+FFFD' : 'are different records'}, so a ` +
    'duplicate of one would hide the loss of the other. Give --id a field that is unique. If this one is, dump the ' +
    'topics with `kcat -C -J -e`.'
  )
}

function notesOf({ input, output, pairing: { inputs, hasMatch } }: ComparedDumps, hasUnexpected: boolean): string[] {
  const shared = input.topics.filter(topic => output.topics.includes(topic))
  const repeated = inputs.reduce((sum, times) => sum + Number(times > 1), 0)
  const late = input.partitions.find(({ records }) => (records[0]!.offset ?? 0) > 0)?.records[0]
  return [
    shared.length > 0 && `Both dumps have the topic ${listed(shared)}, which is right only for two clusters.`,
    input.digest === output.digest &&
      input.records > 0 &&
      shared.length === 0 &&
      'Both dumps are equal byte for byte. Make sure that they are of different topics.',
    repeated > 0 &&
      `The input repeats ${count(repeated, 'id')}. A loss and a duplicate with the same id hide each other.`,
    hasUnexpected && !hasMatch && `No ${output.id} of the output is a ${input.id} of the input. Check both fields.`,
    hasUnexpected &&
      late !== undefined &&
      `The input begins at ${placeOf(late, input)}. Retention or compaction may have removed earlier records.`,
  ].filter(note => note !== false)
}
