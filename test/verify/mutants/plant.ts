// Loaded before all else by a process that is to run a mutant, which the variable MUTANT names.
import { mutantNamed } from './mutants.ts'
import { plantPatch } from './plant-patch.ts'

const { patch, also = [] } = mutantNamed(process.env['MUTANT'] ?? '')
for (const each of [patch, ...also]) plantPatch(each)
