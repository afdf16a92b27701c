// Loaded before all else by a process that is to run a mutant, which the variable MUTANT names.
import { register } from 'node:module'
import { mutantNamed } from './mutants.ts'

const { patch } = mutantNamed(process.env['MUTANT'] ?? '')
register('./plant-hooks.js', import.meta.url, { data: patch })
