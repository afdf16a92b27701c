#!/usr/bin/env node
import { runSim } from './program.ts'

process.exitCode = await runSim(process.argv.slice(2))
