#include "eval/tasks/kl_texts.h"

namespace muster::eval {
namespace {

// NOLINTBEGIN(bugprone-suspicious-missing-comma)
constexpr std::string_view kDivergenceTexts[] = {
    "The ferry left before sunrise, and for the first hour nobody on deck said a word. Gulls "
    "followed the wake, hoping for scraps from the galley. By the time the island rose out of the "
    "haze, the wind had turned cold enough to drive most of the passengers inside, where they "
    "stood in line for coffee and pretended not to feel the swell. She stayed at the rail. It had "
    "been eleven years since she last saw the harbor, and she had expected it to look smaller. "
    "Instead it looked exactly the same, down to the rusted crane and the row of blue sheds, which "
    "was somehow much worse.",

    "Der kleine Bahnhof am Rand des Dorfes wurde vor zwanzig Jahren geschlossen. Seitdem wächst "
    "Gras zwischen den Gleisen, und im Wartesaal nisten Schwalben. Nun soll die Strecke wieder in "
    "Betrieb gehen, weil immer mehr Menschen in die Stadt pendeln. Die Gemeinde hofft, dass schon "
    "im nächsten Herbst jede Stunde ein Zug fährt.",

    "def merge_intervals(intervals):\n"
    "    \"\"\"Return the sorted union of closed intervals.\"\"\"\n"
    "    merged = []\n"
    "    for start, end in sorted(intervals):\n"
    "        if merged and start <= merged[-1][1]:\n"
    "            merged[-1][1] = max(merged[-1][1], end)\n"
    "        else:\n"
    "            merged.append([start, end])\n"
    "    return merged\n"
    "\n"
    "\n"
    "def test_merge_intervals():\n"
    "    assert merge_intervals([]) == []\n"
    "    assert merge_intervals([(5, 7), (1, 3), (2, 4)]) == [[1, 4], [5, 7]]",

    "A tank holds 240 liters. One pipe fills it in 12 minutes, and a drain empties it in 20 "
    "minutes. How long does it take to fill the empty tank if both are open?\n"
    "\n"
    "The pipe adds 240 / 12 = 20 liters per minute. The drain removes 240 / 20 = 12 liters per "
    "minute. Together, the level rises by 20 - 12 = 8 liters per minute. The tank is therefore "
    "full after 240 / 8 = 30 minutes.\n"
    "\n"
    "The answer is 30.",

    "Bread rises because yeast turns sugar into carbon dioxide, and because the dough is able to "
    "hold that gas. When flour meets water, two of its proteins link up into an elastic network "
    "called gluten. Kneading lines the strands up, but time does much the same job, which is why a "
    "wet dough left overnight needs hardly any work. In the oven the bubbles expand quickly until "
    "the heat kills the yeast and sets the starch. The crust browns last, once its surface has "
    "dried and can get hotter than boiling water. Cutting a loaf too early lets steam escape and "
    "leaves the crumb gummy.",

    "The city council voted on Tuesday to close the old river bridge to cars for at least eighteen "
    "months, after inspectors found cracks in two of its five piers. Buses and bicycles will still "
    "be allowed to cross, though only one bus at a time. Shop owners on the east bank said that "
    "the detour, which adds about four miles to a typical trip, could cost them a third of their "
    "customers. The council has promised free parking near the station and a temporary footpath "
    "along the towpath. Repairs are expected to begin in the spring, provided that the regional "
    "government approves its share of the budget.",

    "Le marché ouvre à sept heures, mais les meilleurs produits partent bien avant neuf heures. On "
    "y trouve des fromages de chèvre, du miel, des olives et, en automne, des champignons ramassés "
    "la veille. Les habitués ne demandent jamais le prix : ils discutent du temps, goûtent un "
    "morceau, puis repartent avec deux fois plus que prévu.",

    "async function fetchWithRetry(url, attempts = 3) {\n"
    "  let delay = 250;\n"
    "  for (let i = 1; ; i++) {\n"
    "    try {\n"
    "      const response = await fetch(url);\n"
    "      if (!response.ok) throw new Error(`HTTP ${response.status}`);\n"
    "      return await response.json();\n"
    "    } catch (error) {\n"
    "      if (i >= attempts) throw error;\n"
    "      await new Promise((resolve) => setTimeout(resolve, delay));\n"
    "      delay *= 2;\n"
    "    }\n"
    "  }\n"
    "}",

    "Theorem. There are infinitely many prime numbers.\n"
    "\n"
    "Proof. Take any finite list of primes p_1, ..., p_k, and let N be their product plus one. "
    "Since N is greater than 1, it has at least one prime factor q. If q were on the list, it "
    "would divide both N and the product, and hence their difference, which is 1. That is "
    "impossible. So q is a prime that the list lacks, and no finite list can contain them all. "
    "Note that N itself need not be prime.",

    "Before the spread of railways, every town kept its own time. Noon was simply the moment when "
    "the sun stood highest, so clocks in two places a hundred miles apart could differ by several "
    "minutes, and nobody had reason to care. Timetables changed that. A train that left by one "
    "clock and arrived by another was confusing at best, and on a single track it was dangerous. "
    "The companies therefore adopted a common time and sent it along the line by telegraph. Many "
    "towns resisted for years, and some public clocks carried two minute hands, one for the "
    "railway and one for everybody else.",

    "El agua de los ríos llega al mar, se evapora con el calor del sol y vuelve a caer en forma de "
    "lluvia o de nieve. Este ciclo parece sencillo, pero de él dependen las cosechas y el "
    "suministro de las ciudades. Cuando pasan varios años sin llover lo suficiente, los embalses "
    "se vacían y es necesario limitar el riego.",

    "SELECT c.country,\n"
    "       COUNT(DISTINCT o.id) AS orders,\n"
    "       ROUND(SUM(i.quantity * i.unit_price), 2) AS revenue\n"
    "FROM customers AS c\n"
    "JOIN orders AS o ON o.customer_id = c.id\n"
    "JOIN order_items AS i ON i.order_id = o.id\n"
    "WHERE o.status <> 'cancelled'\n"
    "  AND o.created_at >= DATE '2021-01-01'\n"
    "GROUP BY c.country\n"
    "HAVING COUNT(DISTINCT o.id) > 100\n"
    "ORDER BY revenue DESC\n"
    "LIMIT 10;",

    "Question: My laptop gets very hot and the fan is loud even when I am only reading email. What "
    "should I check first?\n"
    "\n"
    "Answer: Start by opening the task manager and sorting the list by processor use. A single "
    "stuck program, often a browser tab or a backup service, is the most common cause. If nothing "
    "stands out, look at the vents. Dust collects there over a year or two, and a short burst of "
    "compressed air can make a surprising difference. Avoid using the machine on a bed or a "
    "cushion. If the case is bulging or the touchpad no longer clicks, stop charging it and have "
    "the battery replaced.",

    "To evaluate $\\int_0^1 x e^{2x} \\, dx$, integrate by parts with $u = x$ and $dv = e^{2x} "
    "dx$. Then $du = dx$ and $v = \\frac{1}{2} e^{2x}$, so the integral equals $\\left[ "
    "\\frac{x}{2} e^{2x} \\right]_0^1 - \\frac{1}{2} \\int_0^1 e^{2x} \\, dx = \\frac{e^2}{2} - "
    "\\frac{e^2 - 1}{4} = \\frac{e^2 + 1}{4}$, which is about 2.097.",

    "图书馆的新规定\n"
    "从下个月开始，市图书馆将延长开放时间，周末也会开到晚上九点。读者每次最多可以借十本书，借期为三"
    "十天。如果没有其他人预约，还可以在网上续借一次。馆长表示，希望更多的年轻人下班以后能来这里安静"
    "地读书。",

    "The tenant shall keep the premises in a clean and safe condition, and shall notify the "
    "landlord in writing within seven days of discovering any leak, mold or electrical fault. The "
    "landlord may enter the premises for inspection or repair after giving at least twenty-four "
    "hours' notice, except in an emergency, in which case no notice is required. Neither party may "
    "assign this agreement without the prior written consent of the other, which shall not be "
    "unreasonably withheld. If any provision is found to be invalid, the remaining provisions "
    "shall continue in full force and effect.",

    "struct node {\n"
    "    int value;\n"
    "    struct node *next;\n"
    "};\n"
    "\n"
    "/* Reverses the list in place and returns its new head. */\n"
    "struct node *reverse(struct node *head)\n"
    "{\n"
    "    struct node *previous = NULL;\n"
    "    while (head != NULL) {\n"
    "        struct node *next = head->next;\n"
    "        head->next = previous;\n"
    "        previous = head;\n"
    "        head = next;\n"
    "    }\n"
    "    return previous;\n"
    "}\n"
    "\n"
    "size_t length(const struct node *head)\n"
    "{\n"
    "    return head ? 1 + length(head->next) : 0;\n"
    "}",

    "A vaccine works by showing the immune system a harmless piece or imitation of a germ. Cells "
    "near the injection site pick up this material and carry it to the lymph nodes, where the few "
    "lymphocytes that happen to recognize it begin to multiply. Some of their descendants produce "
    "antibodies for weeks or months. Others become memory cells, which can survive for decades and "
    "respond within days when the real infection arrives. A sore arm and a mild fever are signs of "
    "this process, not of the disease itself. A second dose usually raises both the number of "
    "antibodies and how tightly they bind.",

    "Зимой день здесь длится всего несколько часов. Утром жители топят печи и расчищают дорожки от "
    "снега, а после обеда уже зажигают свет. Магазин в деревне один, и хлеб привозят два раза в "
    "неделю. Зато в ясные ночи над озером видно северное сияние.",

    "A disease affects 1 person in 100. A test finds 90% of the cases, but it is also positive for "
    "5% of healthy people. What does a positive result mean? Imagine 10,000 people. Of the 100 who "
    "are ill, 90 test positive. Of the 9,900 who are healthy, 495 test positive. So only 90 of the "
    "585 positive results are correct, or about 15%. The test is not bad; the disease is simply "
    "rare.",

    "I bought these boots for a week of walking in the hills, and I have mixed feelings. On the "
    "plus side, they needed almost no breaking in, and my feet stayed dry through two days of "
    "steady rain. The grip on wet rock is excellent. However, the laces are far too slippery and "
    "came undone about once an hour, and by the fifth day the rubber had started to peel away from "
    "the left toe. Customer service answered quickly and offered a replacement, so I can't really "
    "complain about that. They run small, so order half a size up if you wear thick socks. Three "
    "stars for now.",

    "use std::collections::HashMap;\n"
    "\n"
    "fn most_common_words(text: &str, limit: usize) -> Vec<(String, usize)> {\n"
    "    let mut counts: HashMap<String, usize> = HashMap::new();\n"
    "    for word in text.split_whitespace() {\n"
    "        *counts.entry(word.to_lowercase()).or_insert(0) += 1;\n"
    "    }\n"
    "    let mut pairs: Vec<_> = counts.into_iter().collect();\n"
    "    pairs.sort_by(|a, b| b.1.cmp(&a.1).then(a.0.cmp(&b.0)));\n"
    "    pairs.truncate(limit);\n"
    "    pairs\n"
    "}",

    "朝の習慣\n"
    "私は毎朝六時に起きて、近くの公園を三十分ほど散歩します。春には桜が咲き、秋には木の葉が赤くなる"
    "ので、同じ道でも飽きることがありません。家に帰ってからお茶を入れ、その日の予定を確認します。",

    "When a central bank raises interest rates, it is trying to slow spending without stopping it. "
    "Loans become more expensive, so some families postpone buying a house and some firms shelve "
    "plans for a new factory. Saving becomes more attractive, and the currency tends to "
    "strengthen, which makes imports cheaper. None of this happens at once. The full effect on "
    "prices may take a year or two to appear, and by then the economy may have changed for quite "
    "different reasons. Policy makers are therefore in the position of someone adjusting a shower "
    "whose pipes are very long.",

    "Solve 2x^2 - 7x + 3 = 0.\n"
    "\n"
    "Let me try to factor it. I need two numbers whose product is 2 * 3 = 6 and whose sum is -7. "
    "Those are -1 and -6. So 2x^2 - 6x - x + 3 = 2x(x - 3) - (x - 3) = (2x - 1)(x - 3). That gives "
    "x = 1/2 or x = 3. Wait, let me check the first one: 2/4 - 7/2 + 3 = 0. Yes, that works. Both "
    "solutions are correct.",

    "#!/bin/bash\n"
    "# Archives a folder and keeps the seven newest archives.\n"
    "set -euo pipefail\n"
    "\n"
    "source_dir=${1:?usage: backup SOURCE TARGET}\n"
    "target_dir=${2:?usage: backup SOURCE TARGET}\n"
    "stamp=$(date +%Y-%m-%d)\n"
    "\n"
    "mkdir -p \"$target_dir\"\n"
    "tar -czf \"$target_dir/backup-$stamp.tar.gz\" -C \"$source_dir\" .\n"
    "ls -1t \"$target_dir\"/backup-*.tar.gz | tail -n +8 | xargs -r rm --\n"
    "echo \"saved backup-$stamp.tar.gz\"",

    "A biblioteca do bairro começou com uma estante na garagem de uma professora aposentada. Os "
    "vizinhos foram trazendo livros, e hoje são mais de cinco mil volumes. Não há multas nem "
    "cartão de sócio: cada pessoa anota num caderno o que levou. Aos sábados, as crianças "
    "reúnem-se no quintal para ouvir histórias.",

    "\"You said it would take ten minutes,\" he said.\n"
    "\n"
    "\"It would have, if you had brought the right ladder.\"\n"
    "\n"
    "\"This is the only ladder we own.\"\n"
    "\n"
    "His sister leaned further out over the gutter and pulled loose another handful of black "
    "leaves. Something that had once been a tennis ball came with them. She dropped it without "
    "looking, and he stepped aside just too late.\n"
    "\n"
    "\"Was that on purpose?\"\n"
    "\n"
    "\"Hold it still,\" she said. \"I think there's a nest up here, and I think whatever built it "
    "is at home.\"\n"
    "\n"
    "He looked at the kitchen door and tried to judge the distance.",

    "Suppose that every plank of a wooden boat is replaced, one at a time, over many years. Most "
    "people will say that it is still the same boat. Now suppose that someone has kept the old "
    "planks and builds a second boat from them. Which of the two is the original? The puzzle is "
    "not really about boats. It suggests that we use two different tests for identity, continuity "
    "of form and sameness of material, and that we rarely notice because they almost always agree. "
    "Some philosophers conclude that the question has no answer, and that we are free to settle it "
    "by convention.",

    "An eigenvector of a square matrix A is a nonzero vector v such that Av is a multiple of v. "
    "The factor is called its eigenvalue. For the matrix with rows (2, 1) and (1, 2), the "
    "characteristic polynomial is (2 - t)^2 - 1, whose roots are 1 and 3. The corresponding "
    "eigenvectors are (1, -1) and (1, 1). They are orthogonal, as is always the case for distinct "
    "eigenvalues of a real symmetric matrix. The trace, 4, is the sum of the eigenvalues.",

    "func (s *Store) handleGet(w http.ResponseWriter, r *http.Request) {\n"
    "    key := r.URL.Query().Get(\"key\")\n"
    "    if key == \"\" {\n"
    "        http.Error(w, \"missing key\", http.StatusBadRequest)\n"
    "        return\n"
    "    }\n"
    "    s.mu.RLock()\n"
    "    value, ok := s.items[key]\n"
    "    s.mu.RUnlock()\n"
    "    if !ok {\n"
    "        http.NotFound(w, r)\n"
    "        return\n"
    "    }\n"
    "    w.Header().Set(\"Content-Type\", \"application/json\")\n"
    "    json.NewEncoder(w).Encode(value)\n"
    "}",

    "Per preparare un buon sugo di pomodoro non servono molti ingredienti, ma ci vuole pazienza. "
    "Si scalda l'olio con uno spicchio d'aglio, si aggiungono i pomodori maturi e si lascia "
    "cuocere a fuoco basso per almeno mezz'ora. Il basilico va messo soltanto alla fine, "
    "altrimenti perde tutto il suo profumo.",

    "Heat two tablespoons of oil in a heavy pot, and cook one chopped onion over medium heat until "
    "it is soft but not brown. Add three cloves of garlic, a teaspoon of cumin and a pinch of "
    "chili flakes, and stir for another minute. Pour in a cup of rinsed red lentils, a can of "
    "tomatoes and four cups of stock. Bring everything to a boil, then lower the heat and simmer "
    "for about twenty-five minutes, stirring now and then so that nothing sticks. Blend half of "
    "the soup, season with salt and lemon juice, and serve with yogurt. It keeps for four days in "
    "the refrigerator.",

    "تعتمد الزراعة في المناطق الجافة على المياه الجوفية، ولذلك يحاول المزارعون استخدام كل قطرة "
    "بعناية. وقد ساعد الري بالتنقيط على تقليل الاستهلاك وزيادة المحصول في الوقت نفسه، لكن تكلفته "
    "ما زالت مرتفعة.",

    "{\n"
    "  \"order\": 48213,\n"
    "  \"status\": \"shipped\",\n"
    "  \"currency\": \"EUR\",\n"
    "  \"items\": [\n"
    "    {\"name\": \"desk lamp\", \"quantity\": 1, \"price\": 34.5},\n"
    "    {\"name\": \"light bulb\", \"quantity\": 4, \"price\": 2.75},\n"
    "    {\"name\": \"extension cord\", \"quantity\": 2, \"price\": 8.0}\n"
    "  ],\n"
    "  \"total\": 61.5,\n"
    "  \"delivery\": {\"method\": \"parcel\", \"signature_required\": false, \"days\": 3},\n"
    "  \"note\": \"Please leave the box behind the gate.\"\n"
    "}",

    "A ball is thrown straight up at 14 m/s. Ignoring air resistance, how high does it rise? At "
    "the top, all of its kinetic energy has become potential energy, so m v^2 / 2 = m g h. The "
    "mass cancels, which leaves h = v^2 / (2g) = 196 / 19.6 = 10 m. It takes t = v / g = 1.43 s to "
    "get there, and equally long to fall back. Doubling the speed would double the time, but "
    "quadruple the height.",

    "Subject: Moving the release to next Thursday\n"
    "\n"
    "Hi all,\n"
    "\n"
    "Yesterday's test run turned up a problem with the export feature: files larger than two "
    "gigabytes are silently cut short. We have a fix, but it touches the storage layer, and I "
    "would rather not ship it without a full weekend of testing. I therefore propose that we move "
    "the release by one week. Support has been informed, and the announcement has not gone out "
    "yet. Please let me know by noon tomorrow if this conflicts with anything that you have "
    "promised to customers.\n"
    "\n"
    "Thanks for your patience,\n"
    "The release team",

    "A star spends most of its life in balance. Gravity pulls its gas inward, while the heat from "
    "fusing hydrogen in the core pushes back. How long this lasts depends almost entirely on mass. "
    "A small red dwarf burns so slowly that it will outlive the present age of the universe many "
    "times over, whereas a star twenty times as heavy as the Sun runs out of fuel in about ten "
    "million years. It then fuses ever heavier elements until its core is iron, which yields no "
    "energy. The core collapses in less than a second, and the outer layers are blown into space "
    "as a supernova.",

    "주말에는 날씨가 좋아서 친구들과 함께 가까운 산에 올라갔습니다. 정상까지 두 시간쯤 걸렸는데, "
    "생각보다 길이 가팔라서 여러 번 쉬어야 했습니다. 내려온 뒤에는 식당에서 따뜻한 국수를 "
    "먹었습니다.",

    "public final class Account {\n"
    "    private long balanceInCents;\n"
    "\n"
    "    public synchronized void withdraw(long amount) {\n"
    "        if (amount <= 0) {\n"
    "            throw new IllegalArgumentException(\"amount must be positive\");\n"
    "        }\n"
    "        if (amount > balanceInCents) {\n"
    "            throw new IllegalStateException(\"insufficient funds\");\n"
    "        }\n"
    "        balanceInCents -= amount;\n"
    "    }\n"
    "\n"
    "    public synchronized long getBalance() {\n"
    "        return balanceInCents;\n"
    "    }\n"
    "}",

    "We show by induction that the sum of the first n odd numbers is n^2. For n = 1, the sum is 1, "
    "as required. Now assume that the claim holds for some n. The next odd number is 2n + 1, so "
    "the sum of the first n + 1 odd numbers is n^2 + 2n + 1 = (n + 1)^2. This completes the proof. "
    "There is also a picture: each odd number forms an L-shaped border that turns one square of "
    "dots into the next larger one.",

    "The visitors looked comfortable at half time, two goals ahead and hardly troubled at the "
    "back. Everything changed in the space of six minutes. First a harmless cross slipped through "
    "the goalkeeper's gloves, and then their captain was sent off for a late tackle near the "
    "halfway line. The home side, who had not won since October, suddenly could not misplace a "
    "pass. The equalizer came from a corner, and the winner from a substitute who had been on the "
    "pitch for barely ninety seconds. The result lifts them out of the bottom three for the first "
    "time this season.",

    "Wie in een vlak land fietst, leert al snel dat de wind belangrijker is dan de afstand. Op de "
    "heenweg lijkt alles vanzelf te gaan, maar op de terugweg kost dezelfde dijk twee keer zoveel "
    "tijd. Ervaren fietsers kijken daarom eerst naar het weerbericht en nemen desnoods de trein "
    "terug naar huis.",

    "<form action=\"/subscribe\" method=\"post\" class=\"newsletter\">\n"
    "  <label for=\"email\">Email address</label>\n"
    "  <input id=\"email\" name=\"email\" type=\"email\" required>\n"
    "  <button type=\"submit\">Subscribe</button>\n"
    "</form>\n"
    "<style>\n"
    "  .newsletter { display: flex; gap: 0.5rem; align-items: center; }\n"
    "  .newsletter input { flex: 1; padding: 0.4rem; border: 1px solid #ccc; }\n"
    "  .newsletter button:hover { background: #333; color: white; }\n"
    "</style>",

    "Abstract. We study how the width of roadside hedges affects the number of wild bee species on "
    "neighboring farmland. Over three summers, we sampled 48 sites with pan traps and timed walks, "
    "and recorded flower cover, soil type and the use of pesticides. Species richness increased "
    "with width up to about four meters and then leveled off. The effect was strongest for "
    "ground-nesting species, and disappeared where hedges were cut every year. These results "
    "suggest that less frequent trimming may be a cheaper way to support pollinators than planting "
    "new hedges, although our design cannot establish causation.",

    "In how many ways can a committee of 3 be chosen from 5 teachers and 4 students, if it must "
    "include at least one student? It is easier to count the opposite. There are C(9, 3) = 84 "
    "committees in all, and C(5, 3) = 10 of them consist only of teachers. That leaves 84 - 10 = "
    "74. As a check, count by the number of students: 4 * 10 + 6 * 5 + 4 * 1 = 40 + 30 + 4 = 74.",

    "बारिश का मौसम शुरू होते ही किसान खेतों में काम करने लगते हैं। अगर पानी समय पर बरसे, तो फसल अच्छी होती है और "
    "गाँव में सब खुश रहते हैं। बच्चे कागज़ की नाव बनाकर खेलते हैं।",

    "Rain on the roof, and the kettle beginning,\n"
    "light from the hallway laid flat on the floor.\n"
    "Somewhere a washing machine is still spinning;\n"
    "somebody's keys have been left in the door.\n"
    "\n"
    "Nothing has happened today worth the telling.\n"
    "Letters went out, and the rubbish went too.\n"
    "Down at the corner the grocer was selling\n"
    "plums by the boxful, so I bought a few.\n"
    "\n"
    "If you were here, you would say they were sour,\n"
    "eat seven, and leave me the stones on a plate.\n"
    "I have been watching the clock for an hour.\n"
    "It's only the train, I expect, that is late.",

    "import pandas as pd\n"
    "\n"
    "readings = pd.read_csv(\"weather.csv\", parse_dates=[\"time\"])\n"
    "readings = readings.dropna(subset=[\"temperature\"])\n"
    "\n"
    "# Compare each day with the average of the month that it belongs to.\n"
    "daily = readings.set_index(\"time\")[\"temperature\"].resample(\"D\").mean()\n"
    "monthly = daily.groupby(daily.index.month).transform(\"mean\")\n"
    "anomaly = (daily - monthly).rename(\"anomaly\")\n"
    "\n"
    "print(anomaly.abs().sort_values(ascending=False).head(5))",

    "The road north follows the coast for about sixty kilometers before it turns inland and starts "
    "to climb. Fill the tank in the last fishing village, because there is no fuel on the plateau, "
    "and the only cafe closes at the end of September. The pass is usually open from May, but snow "
    "can fall in any month, so ask locally before you set out. Most travelers hurry across in an "
    "afternoon. It is worth staying a night at the hut by the second lake, where bunks cannot be "
    "reserved and supper is whatever the warden has caught. Bring cash, earplugs and a warm hat.",

    "Pszczoły odgrywają ważną rolę w przyrodzie, ponieważ zapylają większość drzew owocowych. W "
    "ostatnich latach coraz więcej uli pojawia się także w miastach, na dachach szkół i biurowców. "
    "Okazuje się, że w parkach i na balkonach owady znajdują kwiaty przez całe lato.",

    "Three boxes are labeled Apples, Pears and Mixed, and every label is wrong. You may take one "
    "fruit from one box. Which should you choose? Take it from the box labeled Mixed, because that "
    "box must hold only one kind. Suppose you draw an apple. Then the box labeled Pears cannot "
    "hold pears, and it cannot hold only apples either, so it is the mixed one. The remaining box, "
    "labeled Apples, must contain the pears. The case of a pear is symmetric.",

    "To reset the thermostat to its factory settings, first make sure that the heating is switched "
    "off. Press and hold the menu button for ten seconds, until the display begins to flash. Use "
    "the arrow keys to select Reset, and confirm with OK. The device will restart and ask for the "
    "language, date and time. Note that this erases all weekly schedules as well as the wireless "
    "password. If the display stays blank, remove the front panel and replace both batteries. Do "
    "not use rechargeable cells, since their lower voltage can cause the unit to report a fault "
    "when none exists.",

    "template <typename T>\n"
    "class BlockingQueue {\n"
    " public:\n"
    "  void push(T value) {\n"
    "    std::lock_guard<std::mutex> lock(mutex_);\n"
    "    items_.push_back(std::move(value));\n"
    "    ready_.notify_one();\n"
    "  }\n"
    "\n"
    "  T pop() {\n"
    "    std::unique_lock<std::mutex> lock(mutex_);\n"
    "    ready_.wait(lock, [this] { return !items_.empty(); });\n"
    "    T value = std::move(items_.front());\n"
    "    items_.pop_front();\n"
    "    return value;\n"
    "  }\n"
    "};",

    "为什么天空是蓝色的？\n"
    "太阳光由不同颜色的光组成。当它穿过大气层时，波长较短的蓝光更容易被空气分子散射，所以我们从各个"
    "方向都能看到蓝色。傍晚时，阳光要经过更厚的空气，剩下的主要是红光和橙光。",

    "honestly i thought learning an instrument at forty would be hopeless lol but it's been six "
    "months and i can get through like three whole songs now?\? biggest thing that helped was "
    "leaving the guitar out on a stand instead of in the case, so i just pick it up whenever the "
    "pasta is boiling or whatever. fingers hurt SO much the first two weeks, that goes away. barre "
    "chords are still a nightmare tbh. anyway if anyone's on the fence just get a cheap used one "
    "and try it, worst case you sell it for what you paid. edit: wow ok did not expect this many "
    "replies, thanks everyone",

    "| Quarter | Units sold | Price | Revenue |\n"
    "| --- | --- | --- | --- |\n"
    "| Q1 | 1,200 | $15 | $18,000 |\n"
    "| Q2 | 1,500 | $14 | $21,000 |\n"
    "| Q3 | 900 | $16 | $14,400 |\n"
    "\n"
    "Revenue rose by 16.7% in the second quarter, although the price fell, and dropped by 31.4% in "
    "the third. The total for the three quarters is $53,400.",

    "services:\n"
    "  web:\n"
    "    build: .\n"
    "    ports:\n"
    "      - \"8080:8080\"\n"
    "    environment:\n"
    "      LOG_LEVEL: info\n"
    "      CACHE_HOST: cache\n"
    "    depends_on:\n"
    "      cache:\n"
    "        condition: service_healthy\n"
    "    restart: unless-stopped\n"
    "  cache:\n"
    "    image: redis:7\n"
    "    volumes:\n"
    "      - cache-data:/data\n"
    "    healthcheck:\n"
    "      test: [\"CMD\", \"redis-cli\", \"ping\"]\n"
    "      interval: 10s\n"
    "      retries: 5\n"
    "\n"
    "volumes:\n"
    "  cache-data:",

    "Setiap pagi, para nelayan kembali ke pantai dengan membawa hasil tangkapan semalam. Ikan yang "
    "besar langsung dijual ke pasar, sedangkan yang kecil dijemur di depan rumah. Ketika ombak "
    "sedang tinggi, mereka tidak melaut dan menggunakan waktu untuk memperbaiki jaring serta "
    "mengecat perahu.",

    "Languages borrow words far more readily than they borrow grammar. English took thousands of "
    "terms for law, cooking and government from French, yet it still forms its questions and its "
    "past tense in a Germanic way. Certain words are especially resistant: pronouns, small "
    "numbers, and the names of body parts tend to be handed down for thousands of years. Linguists "
    "use this core vocabulary to work out which languages are related. What counts as evidence is "
    "not that two words look alike, which often happens by chance, but that their sounds differ in "
    "the same regular way across many examples.",

    "A database index is a sorted copy of one or more columns, with a pointer from each entry back "
    "to its row. It lets the server find a value in a few steps instead of reading the whole "
    "table. The price is paid on every write, because each index must be updated too. The order of "
    "the columns matters: an index on country and city helps a query that filters by country "
    "alone, but not one that filters only by city. If a query returns a large share of the rows, "
    "the planner may ignore the index altogether, since reading the table in sequence is faster "
    "than jumping around in it.",

    "Merge sort splits a list into two halves, sorts each half, and merges the results in linear "
    "time. Its running time therefore satisfies T(n) = 2 T(n/2) + cn. The recursion has log n "
    "levels, and each level does cn work in total, so T(n) = O(n log n). No comparison sort can do "
    "asymptotically better: it must distinguish n! orderings, each comparison has only two "
    "outcomes, and log(n!) grows like n log n.",

    "Traceback (most recent call last):\n"
    "  File \"report.py\", line 42, in <module>\n"
    "    print(average(scores[\"autumn\"]))\n"
    "  File \"report.py\", line 17, in average\n"
    "    return sum(values) / len(values)\n"
    "ZeroDivisionError: division by zero\n"
    "\n"
    "The list for the autumn term is empty, so `len(values)` is 0. Decide what the average of no "
    "scores should be. If it is unknown, return `None` and let the caller print a dash:\n"
    "\n"
    "    return sum(values) / len(values) if values else None",

    "Şehrin eski mahallesinde sokaklar o kadar dardır ki arabalar giremez. Sabahları fırından taze "
    "ekmek kokusu gelir, esnaf dükkânının önünü süpürür ve ilk çayını içer. Son yıllarda birçok ev "
    "onarıldı, ancak kiralar arttığı için bazı aileler taşınmak zorunda kaldı.",

};
// NOLINTEND(bugprone-suspicious-missing-comma)

}  // namespace

std::span<const std::string_view> default_divergence_texts() { return kDivergenceTexts; }

}  // namespace muster::eval
