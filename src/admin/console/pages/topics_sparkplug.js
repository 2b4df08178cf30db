// The metrics of a Sparkplug B payload, which the broker has decoded (docs/guides/sparkplug.md).
const PREVIEW_METRICS = 20;

// Returns one line for each metric, and for each member of a template.
function linesOf(metrics, prefix) {
  return metrics.flatMap(({ name, alias, type, raw, value = raw, historical }) => {
    const path = prefix + (name ?? `alias ${alias ?? 'missing'}`);
    if (type === 'Template' && Array.isArray(value) && value.length > 0) return linesOf(value, `${path}/`);
    const time = type === 'DateTime' && typeof value === 'number' && new Date(value).toJSON();
    const canPlot = ['number', 'boolean'].includes(typeof value) && raw === undefined && !time && !historical;
    return { depth: 0, label: `${path}: `, text: time || JSON.stringify(value), isText: typeof value === 'string',
      remark: [type, raw !== undefined && 'may be negative', historical && 'historical'].filter(Boolean).join(', '),
      ...(canPlot && { field: path, number: Number(value) }) };
  });
}

// Returns lines like those of jsonLines(), or undefined without a decoded payload.
export const metricLines = (decoded) => decoded && linesOf(decoded.metrics, '');

export const metricsText = ({ metrics, incomplete }) => linesOf(metrics.slice(0, PREVIEW_METRICS), '')
  .map(({ label, text }) => label + text).concat(incomplete ? '…' : []).join(', ');

export const metricsNote = ({ metrics, seq, uuid, incomplete }) => [
  seq !== undefined && `Sequence number ${JSON.stringify(seq)}.`,
  uuid === 'SPBV1.0_COMPRESSED' ? 'Compressed metrics are not decoded.' : metrics.length === 0 && 'There are no metrics.',
  incomplete && 'Some metrics are left out.',
  metrics.some(({ name, type }) => !name || !type) && 'Some names or types are unknown, because no stored birth has them.',
].filter(Boolean).join(' ');
