<script lang="ts">
  // Shown wherever a reader might take muster's scores for lm-eval's.
</script>

<p class="second small-text">
  Scores <a href="/docs/scores#lm-eval">differ from lm-eval’s</a>: muster shows the plain mean instead of the gp-IRT estimate, and
  runs tinyHellaswag <span class="no-wrap">0-shot</span> instead of <span class="no-wrap">10-shot</span>.
</p>

<style>
  p { margin-block: 0.25rem }
</style>
