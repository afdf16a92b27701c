#!/usr/bin/env node
import { loadBundle } from './bundle.ts'

// npm only warns of an older Node, on which a member would restart for ever.
if (Number.parseInt(process.versions.node) < 26) {
  process.stderr.write(`keelson needs Node 26 or newer; this is ${process.versions.node}\n`)
  process.exit(1)
}

const { runKeelson } = loadBundle() ?? (await import('./run.ts'))
process.exitCode = await runKeelson(process.argv.slice(2))
