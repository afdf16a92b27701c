import { codec, type MessageName, type MessageTypes } from '../../proto/index.ts'
import { damagedBackup } from './errors.ts'

/** Decodes a message that etcd has stored; `what` names it in the error. */
export function decodeStored<Name extends MessageName>(
  name: Name,
  bytes: Uint8Array,
  what: string,
): MessageTypes[Name] {
  try {
    return codec(name).decode(bytes)
  } catch (cause) {
    throw damagedBackup(what, cause)
  }
}
