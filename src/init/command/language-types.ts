/**
 * Maps the types of Java, Kotlin, Go, Python and TypeScript to the kinds of JSON value that represent them. `trial
 * init` uses this to build a test record from the classes of a program.
 */

/** The keys are type names that `ofType` in records/demands.ts understands. */
const TYPES: Readonly<Record<string, readonly string[]>> = {
  number: [
    // Java's primitive types and their classes, java.math and java.time; Kotlin's basic types
    ...'short int long float double Short Integer Long Float Double Number BigInteger BigDecimal Duration Int'.split(
      ' ',
    ),
    // Go's numeric types
    ...'int8 int16 int32 int64 uint uint8 uint16 uint32 uint64 float32 float64'.split(' '),
    // Python's decimal, JavaScript's BigInt, and pydantic's number types
    ...'Decimal BigInt PositiveInt PositiveFloat NonNegativeInt NonNegativeFloat StrictInt StrictFloat'.split(' '),
    ...'conint confloat condecimal'.split(' '),
  ],
  // java.time, and Python's datetime
  day: ['LocalDate', 'date'],
  date: [
    // java.time, java.util and java.sql; Go's time
    ...'Instant OffsetDateTime ZonedDateTime Date Timestamp Time'.split(' '),
    // Python's datetime, and pydantic's types for it
    ...'datetime AwareDatetime NaiveDatetime PastDatetime FutureDatetime'.split(' '),
  ],
  // Includes the string types of Go's database/sql and of pydantic.
  string: ['str', 'String', 'NullString', 'constr', 'StrictStr'],
  // Includes Jackson's tree model and TypeScript's `Record`.
  object: ['Map', 'HashMap', 'map', 'dict', 'Dict', 'JsonNode', 'Record'],
}

/** The list types of java.util, Kotlin's collections, and Python's builtins and `typing`. */
export const LISTS = 'List Set Collection ArrayList Array MutableList list set Sequence tuple Tuple'.split(' ')

/** Generic types that stand for their first argument, from java.util, Python's `typing` and SQLAlchemy. */
export const WRAPPERS = ['Optional', 'Annotated', 'Required', 'NotRequired', 'Mapped', 'Union']

export const plainTypeOf = (name: string): string =>
  Object.keys(TYPES).find(type => TYPES[type]!.includes(name)) ?? name

/** Kafka's deserializers that accept any bytes, and Spring's wrapper around another deserializer. */
const FOR_ANY_KEY = ['String', 'ByteArray', 'ByteBuffer', 'Bytes', 'ErrorHandling']

/**
 * Returns whether a deserializer may reject a plain text key.
 * @param name a class, with or without its package
 */
export function refusesTextKeys(name: string): boolean {
  const kind = /(?:^|\.)([A-Z]\w*)Deserializer$/.exec(name)?.[1]
  return kind !== undefined && !FOR_ANY_KEY.includes(kind)
}
