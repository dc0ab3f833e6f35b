/** Removes `readonly` from the fields of a type, so that a function can build such an object step by step. */
export type Mutable<T> = { -readonly [Key in keyof T]: T[Key] }
