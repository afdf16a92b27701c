import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import t, { test } from 'tap'

const root = fileURLToPath(new URL('./', import.meta.url))
const rewrite = process.env['REWRITE'] === '1'

/** Runs one command of a transcript; answers the lines that it prints. */
export type RunCommand = (command: string) => readonly string[]

/**
 * Replays every transcript of a folder: blocks of comments and commands, `----`, and all that
 * happened. `begin` makes a new script for each. With REWRITE=1 the answers are recorded anew.
 */
export function runTranscripts(folder: string, countMin: number, begin: () => RunCommand): void {
  const names = readdirSync(`${root}${folder}`, { recursive: true, encoding: 'utf8' })
  const files = names.filter((file) => file.endsWith('.txt'))
  t.ok(files.length >= countMin, 'there are transcripts')
  for (const file of files) {
    test(`replaying the transcript ${folder}/${file} gives its recorded output`, (t) => {
      const path = `${root}${folder}/${file}`
      const recorded = readFileSync(path, 'utf8')
      const actual = replayTranscript(recorded, begin())
      if (rewrite) writeFileSync(path, actual)
      else t.equal(actual, recorded)
      t.end()
    })
  }
}

/** Returns the transcript with the answers that its commands get now. */
export function replayTranscript(text: string, run: RunCommand): string {
  const blocks = text.trim().split(/\n\n+/)
  return `${blocks.map((block) => replayBlock(run, block)).join('\n\n')}\n`
}

function replayBlock(run: RunCommand, block: string): string {
  const given = block.split('\n----')[0] ?? ''
  const commands = given.split('\n').filter((line) => line !== '' && !line.startsWith('#'))
  if (commands.length === 0) return given
  const lines = commands.flatMap((line) => run(line))
  return [given, '----', ...(lines.length > 0 ? lines : ['ok'])].join('\n')
}
