#include "eval/answers/language.h"

#include <algorithm>
#include <string>
#include <utility>

namespace muster::eval::answers {
namespace {

// The rules have further English words where they use them.
constexpr Language kEnglish{
    .answer_nouns = "answer|answers",
    .answer_links = "is|:|=|are|should be|must be|will be|remains|—",
    .finals = "final",
    .disowning =
        "wrong|incorrect|your|their|his|her|'s|previous|original|earlier|initial|if the|"
        "whether the|each",
    .question_nouns = "question|q|problem|exercise|user|human",
    .ors = "or",
    .ands = "and|&",
    .concluding = "so|thus|therefore|hence|overall|but|however|actually",
    .nots =
        "not|isn't|wasn't|aren't|can't|cannot|never|neither|nor|rather than|instead of|non-|"
        "non|≠|\\neq",
    .is_nots =
        "is not|isn't|was not|wasn't|are not|aren't|cannot be|can't be|did not|didn't|"
        "is no longer",
    .copulas = "is |are |would be ",
    .wrongs = "wrong|incorrect",
    .rights =
        "is correct|is right|is the correct|is the best|is the answer|is the right|is also|"
        "could also|might also",
    .disbelief =
        "not think|don't think|not believe|don't believe|i doubt|wouldn't say|"
        "would not say|not true that|not sure|unlikely that|unlikely to be",
    .corrections =
        "wait|actually|mistake|sorry|apologies|reconsider|hmm|recheck|re-check|"
        "double-check|recalculate|re-evaluate|corrected|revised",
    .yeses = "y|yeah|yep",
    .noes = "n|nope",
    .option_nouns = "option|choice|letter|answer",
    .operators =
        "plus|minus|times|divided by|multiplied by|added to|subtracted from|"
        "to the power of",
    .scales = "5 lakh lakhs|7 crore crores",
    .months =
        "january february march april may june july august september october november "
        "december jan feb mar apr may jun jul aug sep oct nov dec",
};

constexpr Language kGerman{
    .answer_nouns = "antwort",
    .answer_links = "ist|lautet",
    .question_nouns = "frage|aufgabe",
    .ors = "oder",
    .ands = "und",
    .concluding = "sondern|aber",
    .nots = "nicht|kein|keine|weder",
    .is_nots = "ist nicht|ist es nicht",
    .copulas = "ist |sind ",
    .wrongs = "falsch",
    .rights = "ist richtig",
    .disbelief = "glaube nicht",
    .yeses = "ja",
    .noes = "nein",
    .signs = "negativ",
    .below_zero = "unter null",
    .operators = "mal|geteilt durch",
    .functions = "wurzel aus",
    .scales =
        "2 hundert|3 tausend tsd|6 mio millionen|9 mrd milliarde milliarden|12 billionen|"
        "15 billiarde billiarden|18 trillionen",
    .parts =
        "3 drittel|4 viertel|5 fünftel|6 sechstel|7 siebtel|8 achtel|9 neuntel|10 zehntel|"
        "100 hundertstel|1000 tausendstel",
    .halves = "einhalb|und ein halb|und eine halbe",
    .percents = "prozent",
    .false_friends = "billion|trillion",
    .decimal_comma_words = "ist|sind|und|sie|das|antwort|beträgt|kostet",
    .months = "januar februar märz april mai juni juli august sept oktober november dezember",
};

constexpr Language kDutch{
    .answer_nouns = "antwoord",
    .question_nouns = "vraag",
    .nots = "niet",
    .is_nots = "is niet",
    .noes = "nee",
    .signs = "negatief",
    .below_zero = "onder nul",
    .scales = "3 duizend|6 miljoen|9 miljard|12 biljoen",
    .halves = "en een half",
    .percents = "procent",
    .decimal_comma_words = "het|een|zijn",
};

constexpr Language kSwedish{
    .answer_nouns = "svar|svaret",
    .answer_links = "är",
    .ors = "eller",
    .nots = "inte",
    .noes = "nej",
    .scales = "3 tusen|6 miljon miljoner|9 miljarder|12 biljon biljoner",
    .halves = "och en halv|och ett halvt",
    .decimal_comma_words = "är",
};

constexpr Language kFrench{
    .answer_nouns = "réponse",
    .answer_adjectives = " correcte| finale| exacte",
    .answer_links = "est",
    .ors = "ou",
    .ands = "et",
    .concluding = "donc|mais",
    .nots = "pas",
    .is_nots = "n'est pas",
    .copulas = "est ",
    .wrongs = "faux|fausse|incorrecte",
    .disbelief = "pense pas|crois pas",
    .yeses = "oui",
    .noes = "non",
    .signs = "moins",
    .non_signs = "au moins|du moins|ou moins|en moins|le moins",
    .below_zero = "sous zéro|sous le zéro|en dessous de zéro|au-dessous de zéro",
    .operators = "fois|moins",
    .functions = "racine de|racine carrée de",
    .scales = "3 mille|6 millions|9 milliard milliards",
    .parts = "5 cinquièmes|6 sixièmes|7 septièmes|8 huitièmes|9 neuvièmes|10 dixième dixièmes",
    .over = "sur",
    .halves = "et demi|et demie",
    .percents = "pour cent",
    .false_friends = "billion|billions|trillion|trillions|tiers|quart|quarts",
    .decimal_comma_words = "il|sont|les|une|réponse|coûte",
    .months =
        "janvier février mars avril mai juin juillet août septembre octobre novembre "
        "décembre",
};

constexpr Language kSpanish{
    .answer_nouns = "respuesta",
    .answer_adjectives = " correcta| final",
    .answer_links = "es",
    .question_nouns = "pregunta|problema",
    .ors = "o| u ",
    .ands = "y|e",
    .concluding = "pero",
    .nots = "no es|no son",
    .is_nots = "no es",
    .copulas = "es |está ",
    .wrongs = "incorrecta|incorrecto",
    .disbelief = "no creo",
    .yeses = "sí|si",
    .signs = "menos",
    .non_signs = "al menos|lo menos|o menos",
    .negatives = "negativo",
    .below_zero = "bajo cero",
    .operators = "más|menos",
    .functions = "raíz de|raíz cuadrada de",
    .scales = "3 mil|6 millón millones|12 billón billones",
    .parts = "3 tercio tercios|5 quintos|6 sextos|7 séptimos|8 octavos|9 novenos|10 décimos",
    .over = "sobre",
    .halves = "y medio|y media",
    .percents = "por ciento",
    .decimal_comma_words = "es|una|tiene|cuesta|respuesta",
    .months =
        "enero febrero marzo abril mayo junio julio agosto septiembre octubre noviembre "
        "diciembre",
};

constexpr Language kPortuguese{
    .answer_nouns = "resposta",
    .answer_adjectives = " correta| certa| final",
    .answer_links = "é",
    .question_nouns = "pergunta|questão|problema",
    .ors = "ou",
    .ands = "e",
    .nots = "não é|não",
    .is_nots = "não é",
    .wrongs = "incorreta|errada",
    .yeses = "sim",
    .noes = "não",
    .signs = "menos",
    .non_signs = "pelo menos|ao menos|ou menos",
    .below_zero = "abaixo de zero|graus negativos",
    .functions = "raiz de|raiz quadrada de",
    .scales = "3 mil|6 milhão milhões|9 bilhão bilhões|12 trilhão trilhões bilião biliões",
    .parts = "3 terço terços|5 quintos|6 sextos|7 sétimos|8 oitavos|9 nonos|10 décimos",
    .over = "sobre",
    .halves = "e meio|e meia",
    .percents = "por cento",
    .decimal_comma_words = "é|uma|resposta",
    .months =
        "janeiro fevereiro março abril maio junho julho agosto setembro outubro novembro "
        "dezembro",
};

constexpr Language kItalian{
    .answer_nouns = "risposta",
    .answer_adjectives = " corretta| giusta| finale",
    .answer_links = "è",
    .question_nouns = "domanda|problema",
    .ors = "o|oppure",
    .ands = "e",
    .nots = "non è",
    .is_nots = "non è",
    .copulas = "è ",
    .wrongs = "errata|sbagliata",
    .yeses = "sì",
    .signs = "meno",
    .non_signs = "o meno|in meno",
    .below_zero = "sotto zero|sottozero|sotto lo zero",
    .operators = "più|meno",
    .functions = "radice di|radice quadrata di",
    .scales = "3 mila|6 milione milioni|9 miliardo miliardi|12 bilione bilioni",
    .parts = "3 terzo terzi|4 quarti|5 quinti|6 sesti|7 settimi|8 ottavi|10 decimi",
    .over = "fratto",
    .halves = "e mezzo|e mezza",
    .percents = "per cento",
    .decimal_comma_words = "è|sono|risposta",
    .months =
        "gennaio febbraio marzo aprile maggio giugno luglio agosto settembre ottobre nov "
        "dicembre",
};

constexpr Language kPolish{
    .answer_nouns = "odpowiedź",
    .question_nouns = "pytanie",
    .ors = "lub|albo",
    .nots = "nie",
    .yeses = "tak",
    .noes = "nie",
    .below_zero = "poniżej zera",
    .scales =
        "3 tys tysiąc tysiące tysięcy|6 mln milion miliony milionów|"
        "9 mld miliard miliardy miliardów|12 bilion biliony bilionów",
    .halves = "i pół",
};

constexpr Language kRussian{
    .answer_nouns = "Ответ|ответ",
    .question_nouns = "Вопрос|Задача",
    .ors = "или|либо",
    .ands = "и",
    .nots = "не|Не",
    .is_nots = "не",
    .wrongs = "неверно|неверный|неверен",
    .yeses = "да|Да",
    .noes = "нет|Нет",
    .option_labels = "Аа|Бб|Вв|Гг|Дд",
    .signs = "минус|Минус",
    .below_zero = "ниже нуля|мороза",
    .operators = "плюс|минус",
    .functions = "корень из",
    .scales =
        "3 тыс тысяча тысячу тысяч тысячи|6 млн миллион миллиона миллионов|"
        "9 млрд миллиард миллиарда миллиардов|12 трлн триллион триллиона триллионов",
    .parts =
        "3 треть трети третьих|4 четверти четвертых четвёртых|5 пятых|6 шестых|7 седьмых|"
        "8 восьмых|9 девятых|10 десятых|100 сотых",
    .halves = "с половиной",
    .percents = "процент|процента|процентов",
    .decimal_comma_words = "Ответ|ответ|это|и|в",
    .months = "января февраля марта апреля мая июня июля августа сентября октября ноября декабря",
};

constexpr Language kTurkish{
    .answer_nouns = "cevap",
    .question_nouns = "soru",
    .ors = "veya",
    .is_nots = "değil",
    .yeses = "evet",
    .noes = "hayır",
    .closings = "'dir",
    .signs = "eksi|sıfırın altında",
    .operators = "eksi",
    .scales = "6 milyon|9 milyar|12 trilyon",
    .over = "bölü",
    .halves = "buçuk",
    .false_friends = "bin",
    .decimal_comma_words = "cevap",
};

constexpr Language kIndonesian{
    .answer_nouns = "jawaban|jawabannya",
    .answer_links = "adalah",
    .question_nouns = "pertanyaan",
    .ors = "atau",
    .nots = "bukan|tidak",
    .signs = "negatif",
    .below_zero = "di bawah nol",
    .scales = "2 ratus|3 ribu|6 juta|9 miliar|12 triliun",
    .halves = "setengah",
    .percents = "persen",
    .decimal_comma_words = "adalah",
};

constexpr Language kVietnamese{
    .answer_nouns = "Đáp án|đáp án|câu trả lời",
    .answer_adjectives = " đúng",
    .answer_links = "là",
    .question_nouns = "câu hỏi",
    .ors = "hoặc",
    .nots = "không phải|không",
    .signs = "âm|Âm",
    .non_signs = "ghi âm",
    .scales = "2 trăm|3 nghìn ngàn|6 triệu|9 tỷ tỉ",
    .over = "phần",
    .halves = "rưỡi",
    .percents = "phần trăm",
    .decimal_comma_words = "là",
};

constexpr Language kSwahili{
    .answer_nouns = "jibu",
    .answer_links = "ni",
    .question_nouns = "swali",
    .signs = "hasi",
    .functions = "elfu|milioni|bilioni",  // Scales that precede their number.
    .halves = "na nusu",
};

// numerals.cc reads the numerals that Chinese, Japanese and Korean share, such as 万.
constexpr Language kChinese{
    .answer_nouns = "答案|正确选项|正确的选项|正確選項|正確的選項",
    .answer_links =
        "是|为|為|选|選|就是|应是|应为|应选|应该是|应该为|应该选|应当是|應是|應為|"
        "應選|應該是",
    .finals = "最终|最終",
    .disowning = "不|错误|錯誤",
    .choosing = "故选|故选择|所以选|所以选择|因此选|因此选择|故選|所以選|因此選",
    .question_nouns = "问题|题目|問題",
    .ors = "或者|或|还是",
    .ands = "和",
    .concluding = "所以|因此|但",
    .nots = "不是|并非|不|没有|没|沒",
    .is_nots = "不是",
    .copulas = "是|有",
    .wrongs = "不正确|不对|错|有误|不符合题意|不合题意|不正確|不對|錯|有誤",
    .rights = "正确|是正确|符合题意|正確|是正確",
    .disbelief = "不认为",
    .corrections = "等等|不对",
    .yeses = "是的|是|对|有",
    .noes = "不是|不对|没有|否|不",
    .option_nouns = "选项|选|選項|選",
    .option_suffixes = "选项|项|選項|項",
    .signs = "负|負|负的|零下",
    .non_signs = "正负|正負|胜负|勝負|担负|背负|肩负",
    .operators = "加|减|乘以|除以",
    .functions = "根号|根號|正负|正負",
    .under = "分之",
    .mixed = "又",
    .halves = "个半|個半|年半|天半|岁半|小时半",
};

constexpr Language kJapanese{
    .answer_nouns = "答え|正解",
    .answer_links = "は",
    .finals = "最終",
    .disowning = "不",
    .question_nouns = "問題|質問",
    .ors = "または",
    .ands = "と",
    .is_nots = "ではな|ではあり|じゃな",
    .copulas = "は",
    .wrongs = "誤り|間違|不正解",
    .rights = "が正",
    .yeses = "はい",
    .noes = "いいえ",
    .option_labels = "ア|イ|ウ|エ|オ",
    .closings = "です|だ",
    .signs = "マイナス|氷点下|零下|▲",
    .non_signs = "プラスマイナス",
    .functions = "ルート|プラスマイナス",
    .under = "分の",
    .mixed = "と",
    .halves = "時間半|年半|日半",
    .percents = "パーセント",
};

constexpr Language kKorean{
    .answer_nouns = "정답",
    .answer_links = "은",
    .question_nouns = "질문|문제",
    .ors = "또는",
    .is_nots = "이 아|가 아",
    .copulas = "는 ",
    .wrongs = "틀",
    .yeses = "네|예",
    .noes = "아니요|아니오",
    .closings = "입니다",
    .signs = "마이너스|영하",
    .functions = "루트",
    .under = "분의",
    .mixed = "과|와",
    .halves = "시간 반",
    .percents = "퍼센트",
};

constexpr Language kThai{
    .answer_nouns = "คำตอบ",
    .answer_links = "คือ",
    .question_nouns = "คำถาม|โจทย์",
    .ors = "หรือ",
    .nots = "ไม่ใช่|ไม่",
    .yeses = "ใช่",
    .noes = "ไม่ใช่",
    .option_labels = "ก|ข|ค|ง|จ",
    .signs = "ลบ|ติดลบ",
    .operators = "ลบ",
    .scales = "2 ร้อย|3 พัน|4 หมื่น|5 แสน|6 ล้าน|0 ร้อยละ พันธ",
    .over = "ส่วน",
    .percents = "เปอร์เซ็นต์",
};

constexpr Language kHindi{
    .answer_nouns = "उत्तर",
    .question_nouns = "प्रश्न",
    .ors = "या",
    .is_nots = "नहीं",
    .yeses = "हाँ",
    .noes = "नहीं",
    .option_labels = "क|ख|ग|घ",
    .closings = "है",
    .signs = "माइनस|ऋणात्मक",
    .scales = "3 हजार हज़ार|5 लाख|6 मिलियन|7 करोड़|9 अरब|0 अरबी",
    .over = "बटा|बटे",
    .percents = "प्रतिशत",
};

constexpr Language kBengali{
    .answer_nouns = "উত্তর",
    .question_nouns = "প্রশ্ন",
    .option_labels = "ক|খ|গ|ঘ",
    .signs = "মাইনাস|ঋণাত্মক",
    .scales = "3 হাজার|5 লাখ লক্ষ|7 কোটি",
    .percents = "শতাংশ",
};

constexpr Language kTelugu{
    .answer_nouns = "సమాధానం",
    .question_nouns = "ప్రశ్న",
    .signs = "మైనస్",
    .scales = "3 వేలు వేల|5 లక్ష|7 కోటి కోట్ల",
};

constexpr Language kArabic{
    .answer_nouns = "الإجابة|الاجابة|الجواب",
    .answer_adjectives = " الصحيحة| الصحيح| النهائية| النهائي",
    .answer_links = "هي|هو",
    .question_nouns = "سؤال|السؤال",
    .ors = "أو",
    .ands = "و",
    .nots = "ليس|ليست|وليس|وليست|ليس في|ليست في",
    .wrongs = "خاطئ|خاطئة|خطأ|غير صحيح|غير صحيحة",
    .yeses = "نعم",
    .noes = "لا",
    .option_labels = "أا|ب|ج|د|ه",
    .signs = "سالب|ناقص",
    .below_zero = "تحت الصفر",
    .operators = "زائد|ناقص",
    .functions = "جذر",
    .scales =
        "3 ألف الف ألفا ألفًا ألفاً آلاف الاف|6 مليون مليونا مليونًا مليوناً ملايين|"
        "9 مليار مليارا مليارًا ملياراً مليارات بليون|12 تريليون تريليونات",
    .parts = "3 أثلاث|4 أرباع|5 أخماس|6 أسداس|7 أسباع|10 أعشار",
    .over = "على",
    .halves = "ونصف|و نصف",
    .percents = "بالمئة|بالمائة|في المئة|في المائة",
    .article = "ال",
    .prefixes = "و|ب|ل|وب|ول|ال|وال|بال|فال|كال|لل|وبال|ولل",
};

constexpr Language kPersian{
    .answer_nouns = "پاسخ|جواب",
    .answer_adjectives = " صحیح| درست",
    .signs = "منفی",
    .below_zero = "زیر صفر",
    .scales = "3 هزار|6 میلیون|9 میلیارد",
    .halves = "و نیم",
    .percents = "درصد",
};

constexpr Language kHebrew{
    .answer_nouns = "תשובה",
    .answer_adjectives = " הנכונה| נכונה",
    .answer_links = "היא",
    .option_labels = "א|ב|ג|ד|ה",
    .signs = "מינוס",
    .below_zero = "מתחת לאפס",
    .scales = "3 אלף אלפים|6 מיליון|9 מיליארד",
    .halves = "וחצי",
    .percents = "אחוז|אחוזים",
    .prefixes = "ב|ל|ה|ו|וב|ול|וה",
};

constexpr Language kLanguages[] = {
    kEnglish, kGerman,  kDutch,   kSwedish,    kFrench,     kSpanish, kPortuguese, kItalian,
    kPolish,  kRussian, kTurkish, kIndonesian, kVietnamese, kSwahili, kChinese,    kJapanese,
    kKorean,  kThai,    kHindi,   kBengali,    kTelugu,     kArabic,  kPersian,    kHebrew};

PhraseList longest_first(PhraseList phrases) {
  std::ranges::sort(phrases, [](std::string_view a, std::string_view b) {
    return a.size() != b.size() ? a.size() > b.size() : a < b;
  });
  phrases.erase(std::unique(phrases.begin(), phrases.end()), phrases.end());
  return phrases;
}

}  // namespace

std::span<const Language> languages() { return kLanguages; }

PhraseList phrases_of(LanguageField field) {
  PhraseList phrases;
  for (const Language& language : kLanguages) {
    const PhraseList own = phrase_list(language.*field);
    phrases.insert(phrases.end(), own.begin(), own.end());
  }
  return longest_first(std::move(phrases));
}

NumberWords::NumberWords(LanguageField field) {
  for (std::string_view entry : phrases_of(field)) {
    const int number = std::stoi(std::string(take_digits(entry)));
    for (const std::string_view word : phrase_list(trimmed(entry), ' ')) {
      numbers_.emplace(word, number);
      words_.push_back(word);
    }
  }
  words_ = longest_first(std::move(words_));
}

int NumberWords::take_from(std::string_view& text) const {
  const std::string_view start = text.substr(text.starts_with(' ') ? 1 : 0);
  std::string_view rest = start;
  if (!take(rest, words_)) return 0;
  const int number = numbers_.at(lower(before(start, rest)));
  if (number != 0) text = rest;
  return number;
}

}  // namespace muster::eval::answers
