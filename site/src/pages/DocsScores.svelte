<script lang="ts">
  import Article from '../parts/display/Article.svelte';
  import AxisLine from '../parts/scores/AxisLine.svelte';
  import Interval from '../parts/scores/Interval.svelte';
  import Marked from '../parts/display/Marked.svelte';
  import Pips from '../parts/items/Pips.svelte';
  import { kDefinitions } from '../lib/definitions.ts';
  const axis = { low: 0.1, high: 0.55 };
  // Wilson's intervals over as many items as the row says.
  const rows = [
    { name: 'A, n = 14,042', value: 0.3, low: 0.2925, high: 0.3076, low_50: 0.2974, high_50: 0.3026, hollow: false },
    { name: 'B, n = 100', value: 0.3, low: 0.2189, high: 0.3958, low_50: 0.27, high_50: 0.3318, hollow: false },
    { name: 'C, 25 of 100 items', value: 0.32, low: 0.1721, high: 0.5159, low_50: 0.2608, high_50: 0.3857, hollow: true },
  ];
</script>

<Article title="Understanding scores">
  <p>A score is measured on a sample of questions, so it has a 95% confidence interval. When the intervals of two models overlap, the leaderboard gives them a range of ranks instead of ordering them.</p>
  <figure class="card">
    <div class="plot"><span></span><AxisLine {axis} most={5} factor={100} /></div>
    {#each rows as row (row.name)}
      <div class="plot"><span class="small-text">{row.name}</span><Interval {axis} value={row.value} interval={{ low: row.low, high: row.high, low_50: row.low_50, high_50: row.high_50 }} chance={0.25} hollow={row.hollow} /></div>
    {/each}
    <figcaption class="caption">In this example, A and B have the same score, but A’s interval is 12 times narrower. C is a partial run, so it has no rank. The dotted line is the score of random guessing, and B may be no better than that.</figcaption>
  </figure>
  <h2 id="lm-eval">Differences from lm-eval</h2>
  <p>The built-in tasks have the prompts, few-shot examples and metrics of lm-eval 0.4.13. Rounding can decide a near tie differently, and sampled text differs. The tiny tasks are ranked by their <a href="#metric">plain mean</a>, whereas lm-eval reports only an estimate. <code>docs/reference/scoring.md</code> in muster’s source lists every difference.</p>
  <h2>Two metrics for generated answers</h2>
  <p>lm-eval’s metrics give no credit for a right answer in an unexpected format. Tasks that generate a number, a letter, a formula or a short answer therefore also get <a href="#muster_acc">muster_acc</a>. Use the main metric to compare with published numbers, and muster_acc to see how often a model is right. A large gap between them usually means that the model does not follow the task’s format.</p>
  <h2 id="ranked">What is ranked</h2>
  <p>The leaderboard has each model’s full run of a task or group with the most votes, and of those the latest. It leaves out private runs, uploaded jobs, models with options such as an adapter, and scores that another seed changed. Runs that differ in the chat template’s use, the system prompt, thinking, generation settings, repeats or lm-eval’s version are ranked separately.</p>
  <h2>How an answer is settled</h2>
  <p>An item is settled when enough machines <a href="#votes">agree</a>. The symbol <span class="pips"><Pips votes={{ agree: 2, wanted: 2, disagree: 0, same_bits: true, trusted_alone: false }} /></span> means that two machines agreed, and <span class="pips"><Pips votes={{ agree: 2, wanted: 2, disagree: 1, same_bits: true, trusted_alone: false }} /></span> means that a third machine was outvoted.</p>
  <h2>Comparing two models</h2>
  <p>Overlapping intervals do not show that two models are equally good. Both models answered the same items, so a paired test can detect smaller differences. The <a href="/compare">Compare page</a> and the “set as baseline” links on the <a href="/leaderboard">leaderboard</a> run such a test.</p>
  <p>muster averages over tasks only within groups that lm-eval defines, because tasks differ in size, chance level and scale. It shows no score until a job finishes, because the first items are not a random sample.</p>
  <h2>Glossary</h2>
  <dl>
    {#each Object.entries(kDefinitions) as [term, [title, text]] (term)}
      <dt id={term}>{title}</dt>
      <dd><Marked {text} /></dd>
    {/each}
  </dl>
</Article>

<style>
  figure { margin: 0; display: flex; flex-direction: column; gap: 0.35rem }
  .plot { display: grid; grid-template-columns: 8.5rem minmax(0, 1fr); gap: 0.5rem; align-items: center }
  .pips { display: inline-flex; vertical-align: -0.1em; font-size: var(--size-13) }
</style>
