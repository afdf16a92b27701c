/** These commands are Keelson's own for an object, and ctl's for keys. */
const COMMANDS = new Set(['history', 'rewind'])
/** Only the forms for keys have these. */
const KEY_FLAG = /^--(prefix|key|since|planned-at|endpoints|discovery-srv|user|cacert|cert)(=|$)/

/** Whether a word is `history` or `rewind`. */
export function hasKeyForm(word: string): boolean {
  return COMMANDS.has(word)
}

/** Whether the arguments of such a command are about keys. */
export function namesKeys(args: readonly string[]): boolean {
  return args.some((arg) => KEY_FLAG.test(arg))
}
