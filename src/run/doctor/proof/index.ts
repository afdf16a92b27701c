/**
 * proof: `keelson doctor --try`. It starts pods, and does with them what a user would.
 *
 * It works through the API alone, in a namespace that it makes and removes. What it could not try
 * is a warning, never a pass.
 */
export { proveMachine } from './machine.ts'
