/** The maximum delay of a Node.js timer, about 24.8 days. A longer delay would fire immediately. */
export const MAX_TIMER_DELAY_MS = 2_147_483_647;
