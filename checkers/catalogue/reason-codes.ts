/**
 * The codes of the reasons for an unknown verdict. Reasons with the same remedy share a code. `trial explain` and
 * docs/guides/troubleshooting.md show these texts, which are Markdown with links relative to that page.
 */

type Explanation = readonly [meaning: string, remedy: string, ...furtherRemedies: string[]]

export const REASON_CODES = {
  'start-failed': [
    'The service, or one of its instances, did not start or keeps crashing.',
    "Run [`trial doctor`](services.md#when-a-service-does-not-run), and read the service's last output. Add the " +
      'missing variable to `env`, or the missing table to `migrations`. Tables that the service creates itself ' +
      'come too late for `seed`.',
    'If no line matches `ready`, correct it, and make sure that the process flushes its output.',
  ],
  'no-input': [
    'The service runs, but has fetched no record.',
    "Run [`trial doctor`](services.md#when-a-service-does-not-run). Compare `feeds` and `writes` with the service's " +
      'topics, or name the topic with `--feed`.',
    'Take the brokers from [a variable that the trial ' +
      'sets](../reference/service-definition.md#environment-and-addresses), such as `KAFKA_BOOTSTRAP_SERVERS`, or ' +
      '[put `{kafka}`](../reference/real-processes.md#addresses) into your own variable or flag.',
    'If the group began after all records, [start at the earliest offset](common-mistakes.md#begins-at-end).',
  ],
  'requests-failed': [
    'A request or call fails without faults, or none of its kind has succeeded.',
    'If the service did not listen, correct `port` or `service` in [`requests`](consistency.md#requests), or fix ' +
      'the error at its start.',
    'Otherwise correct the body, headers or seeded rows by the response in the reason. If the rejection is ' +
      'intended, list it in `refusals`, or give the operation an `outcome`.',
  ],
  unsupported: [
    'The program needs something that the simulation does not offer.',
    'For a native add-on, give a stub in `standIns`, or run the service [as a real ' +
      'process](../start/any-language.md#node-with-a-native-add-on).',
    'For a request version that Kafka 4 has removed, set a newer Kafka version in the client, or use ' +
      '`--metadata zookeeper`.',
    "For several database names, install PostgreSQL, and write `postgres: { server: 'postgres' }`.",
    'If PostgreSQL ran out of sessions, use smaller connection pools or fewer `instances`.',
  ],
  'read-only-path': [
    'A real process has tried to change a path that [isolation](../reference/real-processes.md#files) keeps read-only.',
    "Let it write to `{disk}` or into the project, as with `env: { EXPORT_DIR: '{disk}' }`. If it only creates a " +
      'missing folder, create that folder first.',
    "If it may change your real files there, add `isolate: { writable: ['PATH'] }`, or set `TRIAL_WRITABLE=PATH`.",
  ],
  'failing-write': [
    'A write fails for every record, even without faults.',
    'Add the missing migration, [seeded row](../reference/service-definition.md#seeded-rows) or ' +
      '[response](../reference/service-definition.md#responses). If the failure is intended, give the sink the ' +
      'role `bookkeeping`.',
  ],
  'dead-lettered': [
    'The service dead-letters records, even without faults.',
    'Correct the service or `feeds[].value`. Name intended dead letters in `deadLettered` of their feed.',
  ],
  'missing-dead-letter': [
    'A record that `deadLettered` names is dropped or accepted.',
    'Correct the service, or give its dead-letter sink that role.',
  ],
  'unwritten-result': [
    'A listed result is never written, even without faults.',
    'Correct the service, the name or the input. A sink for dead letters takes the role `dead-letter`, and one for ' +
      'retries or alerts `bookkeeping`.',
  ],
  'operation-error': [
    'An operation throws, even without faults.',
    'Correct it, or throw `OperationFailed` for an intended refusal.',
  ],
  rejected: [
    'The service logs an error for every record, even without faults.',
    'Give it records that it accepts, and a `seed` for the rows that it reads.',
  ],
  'unchanged-table': [
    'An `UPDATE` never changes a row, so a lost update would go unnoticed.',
    'Add a [`seed`](../reference/service-definition.md#seeded-rows) for those rows. If that is intended, give ' +
      'the table the role `bookkeeping`.',
  ],
  'unread-partition': [
    'A program reads fixed partitions of a topic that has three in the trial.',
    'Give that topic its real number of `partitions` in `writes`.',
  ],
  'large-record-rejected': [
    'Under `recordSize`, the service refuses the longer text or the added field `padding`.',
    'Give the field that may be long a text of three words or more, or set `conditions: { recordSize: false }`.',
  ],
  'variant-rejected': [
    'An [input variant](sweep.md#input-variants) cannot be checked, even without faults.',
    'Correct what the reason names, or run without that variant.',
  ],
  'no-side-effects': [
    'The trial cannot follow the records into a sink. Logs are no sinks, nor files that `sinks` does not list.',
    'Put the id into a field that the service stores, and declare its database and topics.',
    'If it ignores a feed, set `feeds[].value`, or `checked: false` if those records need no side effect. At ' +
      'least one feed must be checked.',
    'If records only reach an [intermediate topic](../reference/passing.md#intermediate-topics), find out ' +
      'why its reader writes nothing. If that topic is the result, list it in `sinks`.',
    'If the writes of one program cannot be traced, test it alone, with its topic in `feeds`.',
  ],
  'calls-untested': [
    'The calls of the API could not have shown a violation.',
    'If no read returns a written value, correct the path, or let `result` [unwrap the ' +
      'value](consistency.md#operations).',
    "Give `argument` an arbitrary with many values, or a function of the call's id.",
    'Let the `outcome` of `read` return `undefined` for a 404, so that it reads `null`.',
    'If calls are skipped, check what `request` expects in `session` or `shared`. Final reads have an empty ' +
      '`session`.',
  ],
  'still-writing': [
    'The service had not finished at the [time limit](../reference/passing.md#late-work), or jobs of ' +
      'BullMQ were still waiting.',
    'Read its last output. Lower `records` or `backlog`, or shorten its delays and its polling and retry ' +
      'intervals through `env`. Run a real process on a less busy machine.',
  ],
  'not-recovered': [
    'A service or client had not [recovered](../reference/passing.md#recovery) when the trial ended, but ' +
      'still might.',
    'Read what it logged after the fault. An instance may have failed to restart or to rejoin its group.',
    'Lower the timeouts that the reason lists: a trial adds only [limited ' +
      'time](../guides/property-suites.md#time-for-recovery) for them, 20 minutes for a service.',
    'For a real process, set `recoveryMs` to the longest time that it may take. A longer stall is then [a ' +
      'failure](../start/any-language.md#stalls).',
    "If a request got no response, give the handler's own calls a timeout.",
    'If the final reads of an API came too early, raise `convergesWithinMs`.',
  ],
  'work-pending': [
    'The service was stopped with uncommitted records, which may or may not be lost.',
    'Let it commit and flush more often in the trial, for example with a lower `auto.commit.interval.ms`.',
  ],
  'sink-role-needed': [
    'The verdict depends on the role of a sink: [a topic without a ' +
      'role](../reference/passing.md#topics-without-a-role) got records, an [intermediate ' +
      'topic](../reference/passing.md#intermediate-topics) lacks one, a sink may hold rejected input, or a ' +
      'Redis key or file differs.',
    'Add the printed entry to `sinks`. For retries or alerts, use the role `bookkeeping`: a missing result is ' +
      'then a failure.',
  ],
  'late-repeat': [
    'A timer or a relay writes a result again after the trial would have ended.',
    'Remove an item from its list of retries once it has succeeded.',
  ],
  'unaccounted-record': [
    'A record is missing or differs, and neither a finding nor an [exception](../reference/checkers.md#exceptions) ' +
      'explains that.',
    "Look for its id in the report and in the service's output. Put the id of the input into each result.",
  ],
  'order-unknown': [
    'A value depends on the order of the records, and the writes do not show which order this trial had.',
    "Write the record's id in the same transaction, or give the records of an entity one key.",
  ],
  'batch-unknown': [
    'A value also differs without faults if the service gets several records together.',
    'Check how the service handles a batch. If the value counts batches, add the printed entry to `sinks`.',
    'If the cache of a state store combines records, add a time or a random field to `ignore` of the sink, or ' +
      '[switch the cache off](../reference/real-processes.md#kafka-streams).',
  ],
  'rows-vary': [
    'A result has different rows in two runs without faults, so none of its values was compared.',
    'If chance or the clock should decide its rows, add the printed entry to `sinks`.',
  ],
  'indeterminate-step': [
    'A dead-lettered record or a failed request may have made some of its writes.',
    'Make these writes in one transaction.',
  ],
  'after-finding': [
    'A known bug or a permitted loss has hit a record, and a row that several records write differs too.',
    'Upgrade the client or use safe settings, and replay the trial.',
  ],
  'reference-failed': [
    'The service did not finish the input of this trial without faults.',
    'Read the output in the reason. A run with `instances: 1` reports the stall as a failure.',
  ],
  'fault-not-fired': [
    'The faults that the run had to test were not injected.',
    'For a scenario or token, use an injection point that the reason lists, or a lower `nth`.',
    '[Choose other faults](sweep.md#choosing-faults), or leave out `--faults`. For `trial client`, add the ' +
      'other program.',
    'Give records a payload that always takes the same path, and `seed` rows, such as a stock, that last for ' +
      'all records.',
    'If your code has changed so that [a token](replay.md#keeping-a-failure) has nothing to hit, remove it, ' +
      'and run new trials.',
  ],
  'outdated-input': [
    'A token holds input that your definition no longer generates, or names a row of a file that has changed.',
    'Remove the token, and run new trials.',
  ],
  'condition-not-met': [
    'A [condition](sweep.md#conditions) did not come about as planned.',
    'If the service did no work, read its last output. For `trial client`, raise `--time` or `--recovery`.',
    'Under `rewind`, leave the group at SIGTERM so that its offsets can be reset, or set `rewind: false`.',
    'Under `transactionMarkers`, set `isolation.level=read_committed`, or `transactionMarkers: false` if ' +
      'upstream uses no transactions.',
  ],
  'ended-early': [
    'The run was interrupted, or ended before its experiments.',
    'Run it again. Raise `--time`, or name fewer workloads or faults. If the service did no work, read its last ' +
      'output.',
  ],
  'not-reproduced': [
    'A real process showed an anomaly that did not repeat, and that its timing could explain.',
    'Read the finding, because it may be a rare race. Repeat its experiment with `--scenario`, or with ' +
      '`--faults` for `trial client`. Use `--jobs 1` if the machine is busy.',
  ],
  'cause-unknown': [
    'A finding may come from your code, from the settings of Kafka, or from a client library.',
    'In your `check`, [name the `records`](../guides/property-suites.md#when-kafka-loses-records) of each ' +
      'finding, or use `--configuration safe`.',
    'If a stall matches [a known bug of the client](../reference/passing.md#known-bugs-of-clients), run ' +
      "more trials. If the stall is your service's, others will show it without that fault.",
  ],
  'cluster-bug': [
    'A [cluster bug](../reference/command-line.md#not-your-code) kept the trial from checking your code.',
    'Report it with the token.',
  ],
  'final-read-incomplete': [
    'The final read did not reach the end of the log.',
    'See whether the trial also reports `no-progress`, a known issue or a cluster bug, and start from that.',
  ],
  'incomplete-recording': [
    'The recording ends early, or your `check` reads a value that was masked in it.',
    'Replay the token instead of the folder, which runs the service again.',
  ],
  'client-stuck': [
    'Your code never returned.',
    'Await only what the context provides, such as `context.sleep`, and leave loops when `context.isStopping` ' +
      'is true. A loop must await a timer or a response. If the reason names no line, find it [in a ' +
      'debugger](investigating.md#in-a-debugger).',
  ],
  'client-protocol': [
    'A program of `trial client` has ended, is silent, or does not follow [the ' +
      'protocol](clients.md#the-protocol).',
    'Read its last lines above the reason. It must accept all flags. Correct the field that the reason names.',
    'Flush standard output after each line, and each `record_data` before the commit of its record. Raise ' +
      '`--recovery` for a slow start.',
    'With `--calls`, use a consumer that prints `call_made` for [these ' +
      'calls](clients.md#calls-that-change-nothing).',
  ],
  'trial-error': [
    'The trial ended with an error, or its worker died.',
    'If the reason names a mistake or a limit, correct your code or config. Otherwise replay the seed locally with ' +
      '`--verbose`, and report the stack. Check the memory limit of ' +
      '[workers](ci.md#when-something-dies).',
  ],
  'disturbed-run': [
    'A run on [real brokers](../kafka/real-brokers.md) did not go as planned.',
    'If it fell behind real time, stop other work on the machine, or lower `--jobs`. If a server failed, or ' +
      "records could not be read, read the servers' logs in the folder of the run. If a fault was not injected, " +
      'raise `--tries`.',
  ],
  'nothing-checked': [
    'The history has no successful writes and reads that a checker could compare.',
    'For a built-in workload, raise `--seeds`, `--ops` or `--sim-time`. `trial trace` shows why operations ' +
      'failed.',
    'In your own workload, subscribe to a topic in `topics`, poll, and check `autoOffsetReset`. [Record ' +
      'operations](../guides/property-suites.md#recording-operations) with `context.record`, and check ' +
      '`concerns`.',
    'For `trial check`, check the file, `--checkers`, `--model` and the spelling of `value`. Record a timeout ' +
      'as `info`, "not found" as a successful read of `null`, and an empty list or set as `[]`, not `undefined`.',
  ],
  'expected-unproven': [
    'An entry of [`expectedFailures`](ci.md#expected-failures) may hide another bug.',
    'If it has no `cause` and accepts every trial, fix the bug, or keep its trigger out of the input. If it needs a ' +
      'fault, find out with `--faults none` why the trial does not pass without faults.',
  ],
  'check-accepts-damage': [
    'Your `check` passed [damaged copies](properties.md#checks) of a trial.',
    'Correct the keys that it reads, and assert something. If it is narrow on purpose, add `narrowCheck: true`.',
  ],
  'incomplete-history': [
    'The history lacks operations that would decide the result.',
    'Read everything after all writes and transactions have ended. If the last polls did, pass `--drained`.',
    'Record the producers, the writes that set up registers, and [the `in-log` ' +
      'operations](../reference/history-formats.md) of a share group.',
    'If dequeues or drains ended with `info`, record again with longer timeouts.',
    'If the file is cut off, check the whole file, or remove its unfinished operations.',
  ],
  'malformed-history': [
    'The checker cannot interpret some operations.',
    'Correct the name of the function in the recorder, and record all results. An empty poll is `[[:poll {}]]`.',
    'If the [columns of a dump were guessed](../kafka/histories.md#guessed-columns), dump the topics with `kcat -C ' +
      '-J -e`.',
    'If different inputs of a dump have the same id, give `--id` a field that is unique.',
  ],
  'duplicate-values': [
    'The checker needs unique values, but one was written twice.',
    'Write each value once. If shrinking or an edited plan has repeated it, run the trial from its seed.',
  ],
  'search-limit': [
    'The search ran out of steps, time or memory, or cannot decide this model.',
    'Raise `--time` or `--budget`, give your model hints, or check [a prefix](../kafka/histories.md#bounds). For an ' +
      'API, use more `keys` or fewer `records`, or let `outcome` say which errors are certain.',
  ],
} satisfies Record<string, Explanation>

/** The code of a reason for an unknown verdict. `trial explain CODE` says what to do. */
export type ReasonCode = keyof typeof REASON_CODES
