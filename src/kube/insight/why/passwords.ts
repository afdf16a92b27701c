// Keeps passwords out of reports.
import type { SuggestedShellCommand } from './commands.ts'

/** Where connection strings have passwords. A variable, a switch or a blank to fill in is none. */
const PASSWORDS = [
  // The user part of a URL, of any length, since a token can serve as the password.
  /(?<=:\/\/[^\s/:"]{0,99}:)(?!\$[({])[^\s/"]+(?=@)/g,
  // The same with a slash in the password. Digits before a slash are a port.
  /(?<=:\/\/[^\s/:"]{0,99}:)(?!\$[({]|\d+\/)[^\s"]{1,999}(?=@)/g,
  // The form of Go's MySQL driver.
  /(?<=(?:^|[\s="'])[-\w.]{0,99}:)(?!\$[({])[^\s"]{1,999}(?=@(?:tcp|unix)\()/g,
  // A parameter of a query, a flag, or a setting of libpq, JDBC or ODBC.
  /(?<=(?:password|[?&;] ?pwd)=)(?!\$[({]|(?:VALUE|true|false|yes|no)(?![^\s&;"]))[^\s&;"]+/gi,
]

export function withoutPasswords(text: string): string {
  return PASSWORDS.reduce((masked, pattern) => masked.replaceAll(pattern, '***'), text)
}

/** Drops a command with a password. A masked command would overwrite the password when pasted. */
export function ifPrintable(
  command: SuggestedShellCommand | undefined,
): SuggestedShellCommand | undefined {
  return command?.steps.flat(2).every((word) => withoutPasswords(word) === word)
    ? command
    : undefined
}
