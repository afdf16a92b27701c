import { InvalidArgumentError } from 'commander'
import { errorText } from '../../base/index.ts'
import { numberReader, readDirectory, readDuration, want } from '../../base/settings/kinds.ts'

/** A parser for commander, which then names the flag in the error. */
export function parser<Value>(read: (text: string) => Value): (text: string) => Value {
  return (text) => {
    try {
      return read(text)
    } catch (error) {
      throw new InvalidArgumentError(errorText(error))
    }
  }
}

export const directory = parser(readDirectory)

/** Parses a duration into milliseconds. */
export const duration = parser(readDuration)

/** Parses the URL of an API server. */
export const httpsUrl = parser((text) => {
  const isUrl = text.startsWith('https://') && URL.canParse(text)
  return isUrl ? text : want('a URL such as https://192.0.2.1:6443')
})

/** A parser of whole numbers within bounds. */
export function between(least: number, most: number): (text: string) => number {
  return parser(numberReader(least, most))
}
