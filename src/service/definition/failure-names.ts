/** Recognizes the usual names of sinks for failures, for the proposals of `trial init`. No verdict depends on a name. */

/** Secret masking also leaves these words visible, as stored recordings have them. */
export const FAILURE_WORD = /dead|dlq|dlt|fail|error|reject|poison|quarantin|park|un(?:deliver|process|handled|sent)/i

export const isNamedDeadLetterTopic = (topic: string): boolean => /dlq|dlt|dead[-_. ]?letter/i.test(topic)
