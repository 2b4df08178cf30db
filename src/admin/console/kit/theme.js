// The colour theme: 'light', 'dark' or 'system'. The browser remembers the choice.
import { computed, effect, signal } from '@preact/signals';

const KEY = 'tandemq-theme';
const query = matchMedia('(prefers-color-scheme: dark)');
const systemIsDark = signal(query.matches);
query.addEventListener('change', () => { systemIsDark.value = query.matches; });

export const theme = signal(localStorage.getItem(KEY) ?? 'system');
export const isDark = computed(() => (theme.value === 'system' ? systemIsDark.value : theme.value === 'dark'));

export function setTheme(next) {
  localStorage.setItem(KEY, next);
  theme.value = next;
}

effect(() => { document.documentElement.dataset.theme = isDark.value ? 'dark' : 'light'; });
