#pragma once

#include "eval/answers/text.h"

// The words that the rules know in several languages. Only ASCII letters match in either case.
namespace muster::eval::answers {

inline const PhraseList kAnswerNouns = phrase_list(
    "answer|answers|antwort|antwoord|réponse|respuesta|resposta|risposta|odpowiedź|cevap|jawaban|"
    "Ответ|ответ|答案|答え|正解|정답|उत्तर|คำตอบ|الإجابة|الجواب");
inline const PhraseList kAnswerAdjectives = phrase_list(
    " correcta| correcte| correta| corretta| final| finale| exacte| giusta| certa| الصحيحة");
inline const PhraseList kAnswerLinks = phrase_list(
    "is|:|=|are|should be|must be|will "
    "be|remains|—|是|为|為|选|は|은|ist|lautet|est|es|é|è|คือ|هي|هو");
inline const PhraseList kQuestionNouns = phrase_list(
    "question|q|problem|exercise|user|human|frage|aufgabe|pregunta|pergunta|questão|problema|"
    "domanda|vraag|pytanie|soru|swali|pertanyaan|câu "
    "hỏi|Вопрос|Задача|问题|题目|問題|質問|질문|문제|"
    "प्रश्न|প্রশ্ন|ప్రశ్న|คำถาม|โจทย์|سؤال|السؤال");

inline const PhraseList kOr = phrase_list(
    "or|oder|ou|o| u |oppure|lub|albo|eller|veya|atau|hoặc|или|либо|或者|或|还是|または|또는|या|أو|"
    "หรือ");
inline const PhraseList kAnd = phrase_list("and|&|und|et|y|e|и|和|と");
inline const PhraseList kConcluding = phrase_list(
    "so|thus|therefore|hence|overall|but|however|actually|sondern|aber|donc|mais|pero|所以|因此|"
    "但");

// These deny what follows them.
inline const PhraseList kNot = phrase_list(
    "not|isn't|wasn't|aren't|can't|cannot|never|neither|nor|rather than|instead "
    "of|non-|non|≠|\\neq|"
    "nicht|kein|keine|weder|pas|no es|no son|não é|não|non è|niet|inte|nie|bukan|tidak|không phải|"
    "không|не|Не|不是|并非|不|没有|没|沒|ไม่ใช่|ไม่|ليس|ليست");
// These deny what precedes them.
inline const PhraseList kIsNot = phrase_list(
    "is not|isn't|was not|wasn't|are not|aren't|cannot be|can't be|did not|didn't|is no longer|"
    "ist nicht|ist es nicht|n'est pas|no es|não é|non è|is niet|не|不是|ではな|ではあり|じゃな|"
    "이 아|가 아|değil|नहीं");
inline const PhraseList kWrong = phrase_list(
    "wrong|incorrect|falsch|faux|fausse|incorrecte|incorrecta|incorrecto|incorreta|errada|errata|"
    "sbagliata|неверно|неверный|неверен|不正确|不对|错|誤り|間違|不正解|틀");

inline const PhraseList kYes =
    phrase_list("y|yeah|yep|ja|oui|sí|si|sì|sim|tak|evet|да|Да|是的|是|对|有|はい|네|예|ใช่|نعم|हाँ");
inline const PhraseList kNo = phrase_list(
    "n|nope|nein|nee|nej|non|não|nie|hayır|нет|Нет|不是|不对|没有|否|不|いいえ|아니요|아니오|ไม่ใช่|"
    "لا|नहीं");

// Frequent words of languages that write a decimal comma, which English lacks.
inline const PhraseList kDecimalCommaWords = phrase_list(
    "ist|sind|il|und|sie|das|antwort|beträgt|kostet|sont|les|une|réponse|coûte|es|una|tiene|cuesta|"
    "respuesta|é|uma|resposta|è|sono|risposta|het|een|zijn|är|cevap|adalah|là|Ответ|ответ|это|и|в");

}  // namespace muster::eval::answers
