/** What the PostgreSQL of a service does for its clients. */

export type PostgresObservation =
  /** It has run a statement. Made only for a trace. */
  | {
      readonly kind: 'database-statement'
      /** Host of the client. */
      readonly client: string
      /** With the values of its parameters. */
      readonly sql: string
      /** Such as `INSERT 0 1`, or the text of an error. */
      readonly result: string
    }
  /**
   * `begun`: a crash now undoes the transaction; `durable`: a crash now keeps it, but the client does not learn of it.
   * A statement outside of a transaction commits by itself.
   */
  | {
      readonly kind: 'database-commit'
      /**
       * `leased` follows `durable` for a key that expires soon, as a lock does. The last two are of SQLite, in the
       * client itself: an open transaction has its first row; it is over.
       */
      readonly phase: 'begun' | 'durable' | 'leased' | 'written' | 'committed'
      readonly client: string
    }
