/** A field of a message. `type` names a scalar type, a message or an enum. */
export type FieldRow = readonly [
  number: number,
  name: string,
  type: string,
  shape?: 'repeated' | 'map',
]

/** A method: the full name of its service, and the names of its messages. */
export type MethodRow = readonly [service: string, request: string, response: string]
