#!/usr/bin/env node
import { runChaosProgram } from './program.ts'

process.exitCode = await runChaosProgram(process.argv.slice(2))
